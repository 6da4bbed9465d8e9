// Reads every list of URLs and other scopes that a user brings: for purges, prefetches and dry runs, from files and in
// the GitHub Action. Invariant: a line is read, or the whole list is refused with its number. Only empty lines,
// comments and a heading are passed over. "Everything" cannot be listed, so a stray line never purges it.

import { printable } from "../../config/runtime/printable.ts";
import type { Scope } from "../purge/event.ts";
import { type ParsedScope, parseHostScope, parsePrefixScope, parseTagScope, parseUrlScope } from "../purge/scope.ts";
import { cellsOf, type Item, type ItemKind, itemsOf } from "./items.ts";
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

export type ReadList =
  | { readonly kind: "list"; readonly scopes: readonly Listed[] }
  /** `detail` begins with "line N". */
  | { readonly kind: "invalid"; readonly detail: string };

export interface ListOptions {
  /** What a line is that does not say; by default a URL. */
  readonly usual?: "url" | "prefix" | "tag";
  /** Scheme, host and port for paths. Without it, they are refused. */
  readonly site?: string | undefined;
}

const PARSERS: Readonly<Record<ItemKind, (text: string) => ParsedScope>> = {
  url: parseUrlScope,
  prefix: parsePrefixScope,
  tag: parseTagScope,
  host: parseHostScope,
};

const FORMS = "A line is a URL, a path that begins with /, or url:, prefix:, tag: or host: and a value";
/** Words by which spreadsheets and reports name a column of URLs. */
const COLUMN =
  /(?:\b|_)(?:ur[li]s?|links?|address(?:es)?|adresses?|paths?|pages?|loc(?:ation)?|href|permalink)(?:\b|_)/i;
/** Words beside a URL that would change what is meant: a kind, or a URL whose beginning is wrong or missing. */
const MEANINGFUL = /^prefix(?:es)?$|^\w*:\/\/|^www\./i;
/** The same, unless they are a part of a URL. */
const HOST_AND_PATH = /^(?:[a-z0-9-]+\.)+[a-z]{2,}\//i;
const MISTYPED_KIND = /^\w+:$/;

/** The distinct scopes of a text whose lines end with line feeds. */
export function readList(text: string, options: ListOptions = {}): ReadList {
  const scopes = new Map<string, Listed>();
  let heading: { readonly text: string; readonly separator: string | undefined; readonly cells: number } | undefined;
  let items = 0;
  for (const { written, line } of rowsOf(text)) {
    const refusal = (why: string): ReadList => ({
      kind: "invalid",
      detail: `line ${line} (${quoted(written)}): ${why}`,
    });
    if (options.usual !== "tag") {
      if (written.startsWith("#") || written === heading?.text) continue;
      if (scopes.size === 0 && isHeading(written)) {
        const separator = ["\t", ";", ",", "|"].find((one) => written.includes(one));
        heading = { text: written, separator, cells: separator ? cellsOf(written, separator).length : 1 };
        continue;
      }
    }
    const cells = heading?.separator ? cellsOf(written, heading.separator) : [written];
    if (heading !== undefined && cells.slice(heading.cells).some((cell) => cell.trim() !== "")) {
      return refusal("it has more columns than the heading; put a URL with a separator in it in double quotes");
    }
    const found = scopesOfRow(cells, options);
    if (typeof found === "string") return refusal(found);
    for (const scope of found) {
      const key = `${scope.kind} ${scope.value}`;
      const before = scopes.get(key);
      if (before !== undefined && (scope.isAlternative || !before.isAlternative)) continue;
      scopes.set(key, { ...scope, line });
      if (!scope.isAlternative) items += 1;
    }
    if (items > LIST_LIMITS.listItems) {
      return refusal(`a list may have at most ${LIST_LIMITS.listItems} items; split it, or purge a prefix or a tag`);
    }
  }
  return { kind: "list", scopes: [...scopes.values()] };
}

/** The URLs of a list, each in its likeliest reading: for what requests them. */
export function readUrls(text: string, options: Pick<ListOptions, "site"> = {}): ReadList {
  const list = readList(text, options);
  if (list.kind === "invalid") return list;
  const scopes = list.scopes.filter(({ isAlternative }) => !isAlternative);
  const other = scopes.find(({ kind, value }) => kind !== "url" || value.startsWith("//"));
  if (other === undefined) return { kind: "list", scopes };
  return {
    kind: "invalid",
    detail: `line ${other.line}: only URLs that begin with https:// or http:// can be requested`,
  };
}

/** Why a URL is no page's; undefined if it is. */
export function whyPattern(url: string): string | undefined {
  const [path = "", query] = url.split("?", 2);
  if (!path.includes("*") && query !== "*") return undefined;
  const folder = path.slice(0, path.lastIndexOf("/", `${path}*`.indexOf("*")) + 1);
  return `a URL names one page, and * is no pattern. Purge the prefix ${query === "*" ? path : folder}, or write %2A for a real asterisk`;
}

/** The rows that have something in them. Word processors end lines with other characters, which editors do not count. */
function* rowsOf(text: string): Iterable<{ readonly written: string; readonly line: number }> {
  for (let [at, line] = [0, 1]; at < text.length; line += 1) {
    const found = text.indexOf("\n", at);
    const end = found < 0 ? text.length : found;
    for (const row of text.slice(at, end).split(/[\v\f\u0085\u2028\u2029]/)) {
      const written = row.replace(/^[^\S\t]*\p{Cf}*/u, "").trimEnd();
      // The last two: a spreadsheet's note of its separator, and the fence or rule of Markdown.
      if (!/^[\s,;|"'[\]\p{Cf}]*$|^sep=.$|^(?:```\w*|[-|: ]{3,})$/u.test(written)) yield { written, line };
    }
    at = end + 1;
  }
}

/** It has no part of a URL, and names a column of them. A column of prefixes must not be taken for one. */
const isHeading = (row: string): boolean => COLUMN.test(row) && !/\/|\w[.:]\S|(?:url|tag|host):|prefix/i.test(row);

/** The scopes of a row, or why it has none. */
function scopesOfRow(cells: readonly string[], { usual = "url", site }: ListOptions): Listed[] | string {
  if (cells.some((cell) => /[^\P{Cc}\t]/u.test(cell))) {
    return "it has control characters, such as a terminal's colours; remove them (for grep and git: --color=never)";
  }
  const items: readonly Item[] =
    usual === "tag" ? cells.map((text) => ({ kind: usual, text })) : cells.flatMap((cell) => itemsOf(cell, usual));
  // A path beside a URL is on that URL's site.
  const own = items.map(({ text }) => /^https?:\/\/[^/?#\s,;]+/i.exec(text)?.[0]).find((one) => one !== undefined);
  const scopes: Listed[] = [];
  for (const item of items) {
    const unclear = unclearWordOf(item, own, cells.length > 1);
    if (unclear !== undefined) return `it is unclear what ${quoted(unclear)} means. ${FORMS}`;
    if (item.kind === "other") continue;
    const all =
      item.kind === "tag" || item.kind === "host" ? nameReadings(item.text) : [urlReadings(item.text, item.uncut)];
    if (all.length === 0) return `${item.kind}: has no value`;
    for (const readings of all) {
      const found = scopesOf(item.kind, readings, own ?? site);
      if (typeof found === "string") return found;
      for (const scope of found) scopes.push(scope);
    }
  }
  return scopes.length > 0 ? scopes : `it is not a scope. ${FORMS}`;
}

/** A word that no reading of an item takes, although it seems to name a scope. `site`: that of the row's URL. */
function unclearWordOf({ kind, text }: Item, site: string | undefined, isInTable: boolean): string | undefined {
  if (kind === "tag" || kind === "host") return undefined;
  const [first = "", ...rest] = text.split(/[\s,;|]+/);
  const host = site && `${site.slice(site.indexOf("//") + 2)}/`;
  if (kind !== "other") return rest.find((word) => MEANINGFUL.test(word) || (host && word.startsWith(host)));
  return [first, ...rest].find(
    (word) => MEANINGFUL.test(word) || HOST_AND_PATH.test(word) || (!isInTable && MISTYPED_KIND.test(word)),
  );
}

/** The valid readings of an item, or why its likeliest one is invalid. */
function scopesOf(kind: ItemKind, readings: Readings, site: string | undefined): Listed[] | string {
  const isPath = (kind === "url" || kind === "prefix") && /^\/(?!\/)/.test(readings[0]);
  if (isPath && site === undefined) return "a path is for the local run; for a deployment, write the whole URL";
  const scopes: Listed[] = [];
  for (const [index, reading] of readings.entries()) {
    const text = isPath ? `${site}${reading}` : reading;
    const pattern = kind === "url" || kind === "prefix" ? whyPattern(text) : undefined;
    const parsed = pattern === undefined ? PARSERS[kind](text) : ({ kind: "invalid", detail: pattern } as const);
    if (parsed.kind === "scope") scopes.push({ kind, value: textOf(parsed.scope), isAlternative: index > 0 });
    else if (index === 0) return parsed.detail;
  }
  return scopes;
}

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

const quoted = (text: string): string =>
  printable(JSON.stringify(text.length > QUOTED_CHARACTERS ? `${text.slice(0, QUOTED_CHARACTERS)}...` : text));
