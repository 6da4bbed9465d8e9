// The entry point for reading users' lists of URLs and other scopes, from files or the dashboard's form. A text has one
// format: JSON, lines, or a table. Invariant: anything that looks like an item is taken, gets a warning with its line,
// or makes the whole list invalid.

import { readLines } from "./lines.ts";
import { type Listed, type ListOptions, type ReadList, urlsOf } from "./scopes.ts";
import { readTable } from "./table.ts";

export type { Listed, ListOptions, ReadList };

/** The distinct scopes of a text whose lines end with line feeds. */
export const readList = (text: string, options: ListOptions = {}): ReadList => readLines(text, options, readTable);

/**
 * Reads a list of URLs to request, as for a prefetch. Unlike `readList`, it omits unlikely interpretations (see
 * `urlsOf`).
 */
export const readUrls = (text: string, options: Pick<ListOptions, "site"> = {}): ReadList =>
  urlsOf(readList(text, { ...options, isForRequests: true }));
