// Reads every list of URLs and other scopes that a user brings: in files, arguments and the dashboard's form. The whole
// text has one format: JSON, lines, or a table. Invariant: a list is read whole, or refused with a line's number.

import { itemsOfValue } from "./items.ts";
import { readLines, whyNoItems } from "./lines.ts";
import { type Listed, type ListOptions, ListScopes, type ReadList, refusal, urlsOf } from "./scopes.ts";
import { readTable } from "./table.ts";

export type { Listed, ListOptions, ReadList };

/** The distinct scopes of a text whose lines end with line feeds. */
export function readList(text: string, options: ListOptions = {}): ReadList {
  const list = readLines(text, options);
  return (list.kind === "invalid" && list.mayBeTable && readTable(text, options)) || list;
}

/** The scopes of a command's argument, which the shell has delimited as a table does a cell. */
export function readArgument(text: string, options: ListOptions): ReadList {
  const place = { line: 1, written: text };
  const items = itemsOfValue(text, options.usual ?? "url");
  if (items === undefined) return refusal(place, whyNoItems(text));
  // It may be a report's whole row. A shorter prefix would cover more, so only URLs get that reading.
  const withCuts = items.map((item) =>
    item.kind === "url" ? { ...item, rivals: [...(item.rivals ?? []), ...item.text.split(/[,;|](?=\d)/, 1)] } : item,
  );
  const scopes = new ListScopes(options);
  return scopes.add(place, withCuts) ?? scopes.list;
}

/** The URLs of a list, each in its likeliest reading: for what requests them. */
export const readUrls = (text: string, options: Pick<ListOptions, "site"> = {}): ReadList =>
  urlsOf(readList(text, options));
