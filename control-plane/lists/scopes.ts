// Collects the scopes of a list, whatever its format: each once, in its normal form, with its line. A path is always on
// the site that the caller names. "Everything" cannot be listed, so a stray line never purges it.

import { printable } from "../../config/runtime/printable.ts";
import type { Scope } from "../purge/event.ts";
import { type ParsedScope, parseHostScope, parsePrefixScope, parseTagScope, parseUrlScope } from "../purge/scope.ts";
import type { Item, ItemKind } from "./items.ts";
import { LIST_LIMITS } from "./limits.ts";
import { nameReadings, type Readings, urlReadings } from "./readings.ts";

/** Characters of a line that a message quotes. */
const QUOTED_CHARACTERS = 120;

/** A scope of a list, in its normal form. */
export interface Listed {
  readonly kind: ItemKind;
  readonly value: string;
  /** Absent if it is not from a list. */
  readonly line?: number;
  /** It is a less likely reading of its line (readings.ts). */
  readonly isAlternative?: boolean;
}

/** Why a whole list is refused. */
export interface ListRefusal {
  readonly kind: "invalid";
  readonly line: number;
  readonly why: string;
  /** Both, and the line's text. It begins with "line N". */
  readonly detail: string;
  /** The line is not a list's, but may be a table's row. */
  readonly mayBeTable?: boolean;
}

export type ReadList = { readonly kind: "list"; readonly scopes: readonly Listed[] } | ListRefusal;

export interface ListOptions {
  /** What an item is that does not say; by default a URL. */
  readonly usual?: ItemKind;
  /** Scheme, host and port for paths. Without it, they are refused. */
  readonly site?: string | undefined;
}

/** A line, a row or a value of a list. */
export interface ListPlace {
  readonly line: number;
  readonly written: string;
}

/** A user's text as a message shows it. */
export const quoted = (text: string): string =>
  printable(JSON.stringify(text.length > QUOTED_CHARACTERS ? `${text.slice(0, QUOTED_CHARACTERS)}...` : text));

export const refusal = ({ line, written }: ListPlace, why: string): ListRefusal => ({
  kind: "invalid",
  line,
  why,
  detail: `line ${line} (${quoted(written)}): ${why}`,
});

/** Whether a text may need a site. Finding that of the local run can fail, so it is looked for only then. */
export const mayHavePaths = (text: string): boolean => /(?:^|[^\w/:]|(?:url|prefix):)\/(?!\/)/im.test(text);

/** Why a path is refused without a site. */
const NO_SITE = "a path is for commands in the local run; here, or for a deployment, write the whole URL";

/** The distinct scopes of one list. */
export class ListScopes {
  readonly #site: string | undefined;
  readonly #scopes = new Map<string, Listed>();
  #items = 0;

  constructor({ site }: ListOptions) {
    this.#site = site;
  }

  get list(): ReadList {
    return { kind: "list", scopes: [...this.#scopes.values()] };
  }

  get isEmpty(): boolean {
    return this.#items === 0;
  }

  /** Adds the items of one place. Returns a refusal if one is invalid, or if the list becomes too long. */
  add(place: ListPlace, items: readonly Item[]): ListRefusal | undefined {
    for (const item of items) {
      const { kind, text } = item;
      if (/[^\P{Cc}\t]/u.test(text)) return refusal(place, CONTROL_CHARACTERS);
      const all = kind === "tag" || kind === "host" ? nameReadings(text) : [urlReadings(item)];
      if (all.length === 0) return refusal(place, `${kind}: has no value`);
      for (const readings of all) {
        const why = this.#addReadings(kind, readings, place.line);
        if (why !== undefined) return refusal(place, why);
      }
    }
    return undefined;
  }

  /** Adds the valid readings of an item. Returns why its likeliest one is invalid, if it is. */
  #addReadings(kind: ItemKind, readings: Readings, line: number): string | undefined {
    const isUrl = kind === "url" || kind === "prefix";
    for (const [index, reading] of readings.entries()) {
      const site = isUrl && /^\/(?!\/)/.test(reading) ? this.#site : "";
      if (site === undefined && index === 0) return NO_SITE;
      if (site === undefined) continue;
      const pattern = isUrl ? whyPattern(site + reading) : undefined;
      const parsed: ParsedScope = pattern ? { kind: "invalid", detail: pattern } : PARSERS[kind](site + reading);
      if (parsed.kind === "scope") this.#keep({ kind, value: textOf(parsed.scope), line, isAlternative: index > 0 });
      else if (index === 0) return parsed.detail;
    }
    if (this.#items <= LIST_LIMITS.listItems) return undefined;
    return `a list may have at most ${LIST_LIMITS.listItems} items; split it, or purge a prefix or a tag`;
  }

  #keep(scope: Listed): void {
    const key = `${scope.kind} ${scope.value}`;
    const before = this.#scopes.get(key);
    if (before !== undefined && (scope.isAlternative || !before.isAlternative)) return;
    this.#scopes.set(key, scope);
    if (!scope.isAlternative) this.#items += 1;
  }
}

export const CONTROL_CHARACTERS =
  "it has control characters, such as a terminal's colours; remove them (for grep and git: --color=never)";

/** The URLs of a list, each in its likeliest reading: for what requests them. */
export function urlsOf(list: ReadList): ReadList {
  if (list.kind === "invalid") return list;
  const scopes = list.scopes.filter(({ isAlternative }) => !isAlternative);
  const other = scopes.find(({ kind, value }) => kind !== "url" || value.startsWith("//"));
  if (other === undefined) return { kind: "list", scopes };
  const [line, why] = [other.line ?? 1, "only URLs that begin with https:// or http:// can be requested"];
  return { kind: "invalid", line, why, detail: `line ${line}: ${why}` };
}

/** Why a URL is no page's; undefined if it is. */
function whyPattern(url: string): string | undefined {
  const [path = "", query] = url.split("?", 2);
  if (!path.includes("*") && query !== "*") return undefined;
  const folder = path.slice(0, path.lastIndexOf("/", `${path}*`.indexOf("*")) + 1);
  return `a URL names one page, and * is no pattern. Purge the prefix ${query === "*" ? path : folder}, or write %2A for a real asterisk`;
}

const PARSERS: Readonly<Record<ItemKind, (text: string) => ParsedScope>> = {
  url: parseUrlScope,
  prefix: parsePrefixScope,
  tag: parseTagScope,
  host: parseHostScope,
};

function textOf(scope: Scope): string {
  switch (scope.kind) {
    case "url":
      return scope.url;
    case "prefix":
      return scope.prefix;
    case "tag":
      return scope.tag;
    case "host":
      return scope.host;
    case "everything":
      return "";
  }
}
