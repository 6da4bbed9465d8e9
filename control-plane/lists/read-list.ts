// Reads every list of URLs and other scopes that a user brings: in files and the dashboard's form. The whole text has
// one format: JSON, lines, or a table. Invariant: whatever looks like an item is taken, gets a warning with its line, or
// refuses the whole list.

import { readLines } from "./lines.ts";
import { type Listed, type ListOptions, type ReadList, urlsOf } from "./scopes.ts";
import { readTable } from "./table.ts";

export type { Listed, ListOptions, ReadList };

/** The distinct scopes of a text whose lines end with line feeds. */
export const readList = (text: string, options: ListOptions = {}): ReadList => readLines(text, options, readTable);

/** The URLs of a list, each in its likeliest reading and as its whole line: for what requests them. */
export const readUrls = (text: string, options: Pick<ListOptions, "site"> = {}): ReadList =>
  urlsOf(readList(text, options));
