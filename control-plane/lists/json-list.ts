// Reads a purge list in JSON (RFC 8259) or JSON Lines. It may be an array of strings, an array of records (read like a
// table's rows), or a purge request's body. Invariant: a member that may name scopes is never skipped: it is read, or
// the list is refused.

import { isJsonObject, type JsonMembers } from "../../config/runtime/parse-json.ts";
import { jsonError } from "../input/json-error.ts";
import { type Cell, hasUrl, SAMPLED_ROWS, TableScopes, URL_IN_TEXT } from "./columns.ts";
import { ERROR_CELL, isErrorCell } from "./error-cells.ts";
import type { ItemKind } from "./items.ts";
import {
  type ListOptions,
  type ListPosition,
  type ListRefusal,
  ListScopes,
  type ReadList,
  refusal,
  WrongLines,
} from "./scopes.ts";
import { itemsOfValue, urlsInText } from "./values.ts";

/** The kind of scope that each array in a purge request lists, for Meridian's, Cloudflare's and Fastly's APIs. */
const MEMBERS: ReadonlyMap<string, ItemKind> = new Map([
  ["urls", "url"],
  ["files", "url"],
  ["prefixes", "prefix"],
  ["tags", "tag"],
  ["surrogate_keys", "tag"],
  ["hosts", "host"],
]);

const SHAPES = 'JSON is an array of URLs, an array of records, or an object with "urls", "prefixes", "tags" or "hosts"';

/** The deepest nesting that is read in a record. Exports have a few levels. */
const NESTED_MEMBERS = 32;

/** The scopes of a JSON text; undefined if the text is not meant to be JSON. */
export function readJsonList(pasted: string, options: ListOptions): ReadList | undefined {
  // Removes the code fences that chat programs add. No JSON string can contain such a line.
  const text = pasted.replace(/^```\w*$/gm, "");
  if (!/^\s*[[{]/.test(text)) return undefined;
  const error = jsonError(text);
  if (error === undefined) return new JsonList(text, options).read(JSON.parse(text));
  // Invalid JSON is reported only if it begins like an object or an array of objects. Other text with a bracket may be
  // a link, or an array in another language.
  if (!/^\s*(?:\[\s*)?\{\s*["']?[\w-]+["']?\s*:(?!\/\/)/.test(text)) return undefined;
  const lines = text.split("\n");
  const filled = lines.filter((line) => line.trim() !== "");
  if (jsonError(filled[0] ?? "") !== undefined) {
    return refusal({ line: error.line, written: lines[error.line - 1] ?? "" }, `it is not valid JSON: ${error.detail}`);
  }
  for (const [index, written] of lines.entries()) {
    const detail = written.trim() === "" ? undefined : jsonError(written)?.detail;
    if (detail !== undefined) return refusal({ line: index + 1, written }, `it is not valid JSON: ${detail}`);
  }
  return new JsonList(text, options).read(filled.map((line) => JSON.parse(line)));
}

/** Collects the scopes of parsed JSON. Private methods return a refusal for invalid input. */
class JsonList {
  readonly #usual: ItemKind;
  readonly #scopes: ListScopes;
  /** The number of the line on which each string first occurs. `JSON.parse` keeps no positions. */
  readonly #lines = new Map<string, number>();

  constructor(text: string, options: ListOptions) {
    this.#usual = options.usual ?? "url";
    this.#scopes = new ListScopes(options);
    let line = 1;
    for (const [found] of text.matchAll(/\n|"[^"\\]*(?:\\.[^"\\]*)*"/g)) {
      const value = found === "\n" ? undefined : (JSON.parse(found) as string);
      if (value === undefined) line += 1;
      else if (!this.#lines.has(value)) this.#lines.set(value, line);
    }
  }

  read(value: unknown): ReadList {
    const inner =
      isJsonObject(value) && Object.keys(value).length === 1 && isJsonObject(value.data) ? value.data : value;
    const refused = isJsonObject(inner) ? this.#object(inner) : this.#array(inner as unknown[], this.#usual);
    return refused ?? this.#scopes.list;
  }

  #object(object: JsonMembers): ListRefusal | undefined {
    const members = Object.entries(object);
    const all = members.find(([name, value]) => /everything/i.test(name) && value !== false);
    if (all !== undefined) return this.#refusal(all[0], "a list cannot name everything; use --everything");
    const lists = members.filter(([, value]) => Array.isArray(value));
    const hasUrls = lists.some(([name]) => (MEMBERS.get(name) ?? "tag") !== "tag");
    // An object with a URL but no list of scopes is one page's record. Its tags describe that page, and are not to be
    // purged.
    if (!hasUrls && members.some(([name, value]) => name !== "reason" && hasUrl(textOf(value)))) {
      return this.#array([object], this.#usual);
    }
    for (const [name, value] of members) {
      // An export may wrap its one array in an object. So that array is read even under an unknown name, unless the
      // name suggests prefixes, tags or hosts.
      const isWrapped = lists.length === 1 && lists[0]?.[0] === name && !/pref|tag|host|key/i.test(name);
      const kind = MEMBERS.get(name) ?? (isWrapped ? this.#usual : undefined);
      const hasLists = isJsonObject(value) && Object.keys(value).some((inner) => MEMBERS.has(inner));
      const mayBeMeant = Array.isArray(value) || hasLists || /^(?:url|prefix|tag|host)$/.test(name);
      if (kind === undefined && (mayBeMeant || lists.length === 0)) {
        return this.#refusal(name, `it is unclear what this member means. ${SHAPES}`);
      }
      if (kind === undefined && name !== "reason" && JSON.stringify(value).includes("://")) {
        this.#scopes.warn({ line: this.#lineOf(name), written: name }, URL_IN_TEXT);
      }
      const refused = kind && this.#array(Array.isArray(value) ? value : [value], kind);
      if (refused !== undefined) return refused;
    }
    return undefined;
  }

  #array(array: readonly unknown[], kind: ItemKind): ListRefusal | undefined {
    const columns = new Map<string, number>();
    const names: string[] = [];
    const cellsOf = (record: unknown): Cell[] =>
      [...stringsOf(record)].map(([name, text]) => {
        const column = columns.get(name) ?? names.push(name) - 1;
        columns.set(name, column);
        return { text, column, line: this.#lineOf(text) };
      });
    const isRow = (value: unknown): boolean => typeof value === "object" && value !== null;
    const sample = array.slice(0, SAMPLED_ROWS).filter(isRow);
    const table = new TableScopes(names, sample.map(cellsOf), { usual: kind }, this.#scopes);
    if (table.whyUnclear !== undefined) return this.#refusal(sample[0], table.whyUnclear);
    const wrong = new WrongLines();
    for (const value of array) {
      wrong.add(isRow(value) ? table.add(this.#positionOf(value), cellsOf(value)) : this.#string(value, kind));
      if (table.isFull) break;
    }
    if (!wrong.isEmpty) return wrong.refusal;
    const list = table.finish();
    return list.kind === "invalid" ? list : undefined;
  }

  #string(value: unknown, kind: ItemKind): ListRefusal | undefined {
    if (isErrorCell(textOf(value))) return this.#refusal(value, ERROR_CELL);
    const items = typeof value === "string" ? (itemsOfValue(value, kind) ?? urlsInText(value)) : undefined;
    if (items === undefined) return this.#refusal(value, `it is not a URL or a path. ${SHAPES}`);
    return this.#scopes.add(this.#positionOf(value), items);
  }

  #refusal(value: unknown, why: string): ListRefusal {
    return refusal(this.#positionOf(value), why);
  }

  #positionOf(value: unknown): ListPosition {
    const own = isJsonObject(value) || Array.isArray(value) ? Object.values(value) : [value];
    const line = own.reduce<number>((last, one) => Math.max(last, this.#lineOf(textOf(one))), 1);
    const shown = own.map((one) => (typeof one === "object" && one !== null ? "..." : `${one}`));
    return { line, written: shown.join(", ") };
  }

  #lineOf(text: string): number {
    return this.#lines.get(text) ?? 1;
  }
}

const textOf = (value: unknown): string => (typeof value === "string" ? value : "");

/**
 * All strings nested in a record, each with its member's path, such as `image.url`. If the record is an array, the
 * paths are column numbers.
 */
function* stringsOf(value: unknown, path = "", depth = 0): Iterable<readonly [path: string, text: string]> {
  if (typeof value === "string") yield [path, value];
  if (typeof value !== "object" || value === null || depth > NESTED_MEMBERS) return;
  for (const [name, member] of Object.entries(value)) {
    // Skips `headers`, which in Cloudflare's purge requests only selects a variant of the URL.
    if (name === "headers") continue;
    const own = Array.isArray(value) ? path || `${Number(name) + 1}` : `${path && `${path}.`}${name}`;
    yield* stringsOf(member, own, depth + 1);
  }
}
