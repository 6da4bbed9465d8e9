// Chooses the one column of a table, or the one member of JSON records, that holds the list. The cells are the evidence,
// so a heading may be in any language. Names decide only between columns that all have URLs. Invariant: no cell of
// another column becomes a scope.

import { seemsUrl } from "./items.ts";
import { quoted } from "./scopes.ts";

/** Rows by which the column is chosen. */
export const SAMPLED_ROWS = 200;

/** Names of a column of URLs, from the most certain ones to words within a longer name. */
const NAMES = [
  /^\W*(?:ur[li]s?|loc|address(?:es)?|adresses?)\W*$/i,
  /^\W*(?:(?:page|full)[ _-]?ur[li]s?|links?|paths?|pages?|href|permalink)\W*$/i,
  /(?:\b|_)(?:ur[li]s?|links?|address(?:es)?|adresses?|paths?|pages?|loc(?:ation)?|href|permalink)(?:\b|_)/i,
] as const;

/** Whether a line has no part of a URL, and names a column of them. A column of prefixes is not taken for one. */
export const namesUrls = (line: string): boolean =>
  !/\/|\w[.:]\S|(?:url|tag|host):|prefix/i.test(line) && NAMES[2].test(line);

/** Whether a cell begins as a URL or a path does, rightly or not. */
export function hasUrl(cell: string): boolean {
  const text = cell.replace(/^[\s"'`<*•\p{Cf}-]*(?:\[[^\]]*\]\()?/u, "");
  return /^\/(?! )|^(?:url|prefix):\s*(?:https?:)?\//i.test(text) || seemsUrl(text);
}

export type ChosenColumn =
  | { readonly kind: "column"; readonly index: number }
  | { readonly kind: "unclear"; readonly why: string };

/** The column of URLs in these rows; undefined if they have none. `names` is empty without a heading. */
export function chooseColumn(names: readonly string[], rows: readonly (readonly string[])[]): ChosenColumn | undefined {
  const columns: string[][] = [];
  for (const row of rows) {
    for (const [index, cell] of row.entries()) {
      columns[index] ??= [];
      columns[index].push(cell.trim());
    }
  }
  const counted = columns.map((cells, index) => ({
    index,
    name: names[index] ?? "",
    urls: cells.filter(hasUrl).length,
  }));
  const most = counted.reduce((count, { urls }) => Math.max(count, urls), 0);
  const full = counted.filter(({ urls }) => urls > most / 2);
  // A column that is named for certain stays the list's, even if some of its cells are wrong.
  const certain = counted.filter(({ name, urls }) => urls > 0 && NAMES[0].test(name));
  const named = NAMES.map((pattern) => full.filter(({ name }) => pattern.test(name)));
  const [first, second] = [certain, ...named, full].find((found) => found.length > 0) ?? [];
  if (first === undefined) return undefined;
  const shown = ({ index, name }: typeof first): string => (name.trim() === "" ? `${index + 1}` : quoted(name.trim()));
  if (second !== undefined) {
    const why = `the columns ${shown(first)} and ${shown(second)} both have URLs; name the one that is meant "url"`;
    return { kind: "unclear", why };
  }
  if (/prefix/i.test(first.name) || columns.some(isOfKinds)) {
    return {
      kind: "unclear",
      why: "a column is read as URLs; for other scopes, begin each line with prefix:, tag: or host:",
    };
  }
  return { kind: "column", index: first.index };
}

/** Whether a column says what kind of scope each row has. */
const isOfKinds = (cells: readonly string[]): boolean =>
  cells.every((cell) => /^(?:url|file|prefix|tag|host|)(?:e?s)?:?$/i.test(cell)) &&
  cells.some((cell) => /^prefix/i.test(cell));
