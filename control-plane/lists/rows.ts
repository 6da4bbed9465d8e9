// The rows that lines, tables and JSON records are all turned into, and which of them are comments or the heading.
// Only a row's shape and position decide that, so a heading may be in any language.
// A row keeps only its filled cells, so a sparse table costs no more than its text.

import { isItem } from "./items.ts";
import type { ListPosition } from "./scopes.ts";

/** A filled cell. `at` is its column, from 0. */
export type Cell = {
  readonly at: number;
  readonly line: number;
  readonly text: string;
  readonly isItem: boolean;
  readonly isQuoted?: boolean;
};
/** `width` counts the empty cells too. A row `isApart` if an empty row is above it. */
export type Row = ListPosition & { cells: Cell[]; width: number; isApart?: boolean; hasBrokenQuotes?: boolean };

export const cellOf = (at: number, line: number, text: string): Cell => ({ at, line, text, isItem: isItem(text) });
export const filledWidth = (row: Row | undefined): number => (row?.cells.at(-1)?.at ?? 0) + 1;
/** A spreadsheet saves a comment as a first cell, perhaps in quotes and with empty cells after it. */
const textOf = ({ cells: [first, next], written }: Row): string => (first?.at === 0 && !next ? first.text : written);
export const isComment = (row: Row): boolean => /^#(?:#* |$)/.test(textOf(row));
const isCommentedOut = (row: Row): boolean => textOf(row)[0] === "#" && isItem(textOf(row).slice(1));
export const isLive = (row: Row): boolean => !isComment(row) && !isCommentedOut(row);
export const hasItem = (row: Row): boolean => row.cells.some((cell) => cell.isItem) && isLive(row);

/** The one heading above the first item. A title above the heading is narrower, or has an empty row below it. */
export function headingOf(rows: readonly Row[]): Row | undefined {
  const first = Math.max(rows.findIndex(hasItem), 0);
  const replaces = (row: Row, width: number): boolean =>
    filledWidth(row) > width || (row.isApart === true && filledWidth(row) >= Math.min(width, filledWidth(rows[first])));
  const above = rows.slice(0, first).filter(isLive);
  return above.reduce((heading, row) => (replaces(row, filledWidth(heading)) ? row : heading), above[0]);
}
