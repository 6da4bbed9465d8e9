/// <reference path="../../config/typescript/papaparse.d.ts" />
// Reads a list that is a table (RFC 4180, with commas, semicolons, tabs or bars): its column of URLs, and nothing else.
// Titles above the heading, comments and empty rows are passed over. Any other row without a URL refuses the list.

import papa from "papaparse";
import { type ChosenColumn, chooseColumn, hasUrl, namesUrls, SAMPLED_ROWS } from "./columns.ts";
import { itemsOfValue } from "./items.ts";
import { isBlank } from "./lines.ts";
import { type ListOptions, type ListPlace, ListScopes, quoted, type ReadList, refusal } from "./scopes.ts";

interface Dialect {
  readonly delimiter: string;
  readonly quoteChar: string;
}

const DIALECTS = ["\t", ";", ",", "|"].map((delimiter): Dialect => ({ delimiter, quoteChar: '"' }));
/** Tab-separated values as databases and shell tools write them, in which a quote is text. No list has a zero byte. */
const UNQUOTED_TABS: Dialect = { delimiter: "\t", quoteChar: "\0" };

const BROKEN_QUOTES = 'a quoted cell does not end; within quotes, write " twice';

/** A scope as operators write it. A title such as "Tag: news" is none. */
const NAMED_SCOPE = /^\s*(?:prefix|tag|host):\s*\S+\s*$/;

interface TableRow extends ListPlace {
  readonly cells: readonly string[];
  readonly hasBrokenQuotes: boolean;
}

interface TableLayout {
  readonly dialect: Dialect;
  /** The heading, or else the first row. */
  readonly first: TableRow;
  readonly hasHeading: boolean;
  readonly column: ChosenColumn;
}

/** The scopes of a table; undefined if the text is none. */
export function readTable(text: string, options: ListOptions): ReadList | undefined {
  const [layout] = DIALECTS.flatMap((dialect) => layoutOf(text, dialect) ?? []).sort(
    (a, b) => Number(b.hasHeading) - Number(a.hasHeading) || b.first.cells.length - a.first.cells.length,
  );
  if (layout === undefined) return undefined;
  const list = readRows(text, layout, options);
  const isUnquoted = list.kind === "invalid" && list.why === BROKEN_QUOTES && layout.dialect.delimiter === "\t";
  const unquoted = isUnquoted ? layoutOf(text, UNQUOTED_TABS) : undefined;
  return unquoted === undefined ? list : readRows(text, unquoted, options);
}

function readRows(text: string, layout: TableLayout, options: ListOptions): ReadList {
  const { dialect, first, hasHeading, column } = layout;
  if (column.kind === "unclear") return refusal(first, column.why);
  const scopes = new ListScopes(options);
  let refused: ReadList | undefined;
  visitRows(text, dialect, (row) => {
    if (row.line < first.line || (hasHeading && row.written === first.written)) return "more";
    const cell = row.cells[column.index] ?? "";
    if (isComment(row) && !hasUrl(cell) && !row.hasBrokenQuotes) return "more";
    const items = itemsOfValue(cell, options.usual ?? "url");
    const why = faultOf(row, layout, column.index);
    if (why === undefined && items !== undefined) refused = scopes.add(row, items);
    else refused = refusal(row, why ?? `its column of URLs has ${quoted(cell)}; if it is a total or a note, delete it`);
    return refused === undefined ? "more" : "enough";
  });
  return refused ?? scopes.list;
}

/** Why a row does not fit its table; undefined if it does. */
function faultOf(row: TableRow, { first, hasHeading }: TableLayout, column: number): string | undefined {
  if (row.hasBrokenQuotes) return BROKEN_QUOTES;
  if (row.cells.slice(first.cells.length).some(isFilled)) {
    return `it has more columns than line ${first.line}; put a URL with a separator in it in double quotes`;
  }
  // Without a heading, nothing says that such a cell is only a page's title.
  const other = hasHeading ? undefined : row.cells.find((cell, index) => index !== column && mayBeMeant(cell));
  return other && `it is unclear whether ${quoted(other)} is meant too; give the table a heading`;
}

/** How the text is a table in this dialect, by its first rows; undefined if it is none. */
function layoutOf(text: string, dialect: Dialect): TableLayout | undefined {
  if (!text.includes(dialect.delimiter)) return undefined;
  const rows: TableRow[] = [];
  visitRows(text, dialect, (row) => (rows.push(row) < SAMPLED_ROWS ? "more" : "enough"));
  const start = rows.findIndex((row) => !isComment(row) && row.cells.some(isScope));
  const body = rows.slice(start).filter((row) => !isComment(row));
  const [top] = body;
  if (start < 0 || top === undefined) return undefined;
  // The heading is the widest row above the first URL. Rows above it are titles.
  // A heading may begin with the column "#".
  const above = rows.slice(0, start).filter((row) => !isComment(row) || row.cells[0] === "#");
  const heading = above.reduce<TableRow | undefined>((widest, row) => {
    return widthOf(row) > (widest === undefined ? 0 : widthOf(widest)) ? row : widest;
  }, undefined);
  const column = chooseColumn(
    heading?.cells ?? [],
    body.map(({ cells }) => cells),
  );
  if (column === undefined) return undefined;
  if (heading === undefined) {
    const isTable =
      widthOf(top) > 1 && body.every(({ cells }) => cells.length >= top.cells.length - 1 && cells.length > 1);
    return isTable ? { dialect, first: top, hasHeading: false, column } : undefined;
  }
  // A first row with a mistyped URL must not pass for a heading.
  const name = column.kind === "column" ? (heading.cells[column.index] ?? "") : "";
  const isHeading = widthOf(heading) > 1 ? !/\w[./]\w/.test(name) : heading.cells.length > 1 && namesUrls(name);
  const hasNumber = heading.cells.some((cell) => /^\s*\d+\s*$/.test(cell)) && !namesUrls(name);
  return isHeading && !hasNumber ? { dialect, first: heading, hasHeading: true, column } : undefined;
}

const isFilled = (cell: string): boolean => cell.trim() !== "";
const widthOf = ({ cells }: TableRow): number => cells.filter(isFilled).length;
const isScope = (cell: string): boolean => hasUrl(cell) || NAMED_SCOPE.test(cell);
const mayBeMeant = (cell: string): boolean => isScope(cell) || cell.includes("://");
const isComment = ({ written }: TableRow): boolean => written.startsWith("#");

/** Visits the rows that have something in them. A quoted cell may have several lines. */
function visitRows(text: string, dialect: Dialect, visit: (row: TableRow) => "more" | "enough"): void {
  let [at, line] = [0, 1];
  // The library would remove a byte order mark, and then count offsets without it.
  const source = text.replace(/^\uFEFF+/, "");
  papa.parse(source, {
    ...dialect,
    newline: "\n",
    // That mode splits the whole text first, even for a few rows.
    fastMode: false,
    step({ data: cells, errors, meta: { cursor } }, parser) {
      const whole = source.slice(at, cursor);
      const row = { cells, line, written: whole.trim(), hasBrokenQuotes: errors.length > 0 };
      [at, line] = [cursor, line + whole.split("\n").length - 1];
      if (!isBlank(row.written) && visit(row) === "enough") parser.abort();
    },
  });
}
