// Finds the items on one line of a list, as spreadsheets, code, git and chat programs write them: between quotes and
// separators, after bullets, in links. What an item's text means is decided in readings.ts.

/** Quotes within quotes that are removed, as of code in a spreadsheet's cell. */
const NESTED_QUOTES = 4;

export type ItemKind = "url" | "prefix" | "tag" | "host";

/** A part of a line. */
export type Item =
  | {
      readonly kind: ItemKind;
      readonly text: string;
      /** Longer texts from the same start, if what seems to be the next item may belong to it. */
      readonly uncut?: readonly string[];
    }
  /** Such as a title or a number in another column. */
  | { readonly kind: "other"; readonly text: string };

/** Opening quotes and brackets, with what closes them. */
const CLOSERS: ReadonlyMap<string, string> = new Map(
  Object.entries({ '"': '"', "'": "'", "`": "`", "“": "”", "‘": "’", "„": "“", "«": "»", "<": ">", "**": "**" }),
);

const BEGINNING = /^(?:https?:\/\/|\/)/i;
const KIND = /(url|prefix|tag|host):\s*/iy;
/** Separators, brackets of a list in code, and characters that take no space. */
const BETWEEN = /[\s,;|[\](){}\p{Cf}]*/uy;
/** Where a cell ends at the latest: at a tab, a comment, or separators before the next item. */
const END = /\t|\s#(?:\s|$)|[\s,;|](?=[\p{Cf}([]*(?:["'`“‘„«<]|\*\*|https?:\/\/|\/|(?:url|prefix|tag|host):))/giu;
const BULLET = /^(?:[-*+•◦>]|\d+[.)])\s+/;

/** The items of a line, or of a table's cell. `usual`: the kind of a URL without `url:` or `prefix:`. */
export function itemsOf(line: string, usual: "url" | "prefix", depth = 0): Item[] {
  const text = withoutLinks(withoutGitQuotes(line.trim().replace(BULLET, "")));
  const items: Item[] = [];
  /** The end of the word that the last URL began. */
  let wordEnd = 0;
  for (let at = skip(BETWEEN, text, 0); at < text.length; at = skip(BETWEEN, text, at)) {
    if (text[at] === "#" && items.length > 0) break;
    KIND.lastIndex = at;
    const named = KIND.exec(text);
    const kind = named?.[1]?.toLowerCase() as ItemKind | undefined;
    const start = at + (named?.[0].length ?? 0);
    if (kind === "tag" || kind === "host") {
      at = endOfNames(text, start);
      items.push({ kind, text: text.slice(start, at) });
      continue;
    }
    const quoted = depth < NESTED_QUOTES ? quotedAt(text, start) : undefined;
    if (quoted !== undefined) {
      at = quoted.end;
      for (const item of itemsOf(quoted.inner, kind ?? usual, depth + 1)) items.push(item);
      continue;
    }
    at = next(END, text, start + 1);
    // A quote without its partner is from a cell of several lines.
    const cell = text.slice(start, at).replace(/^["'`“‘„«<]+/, "");
    if (kind === undefined && !BEGINNING.test(cell)) items.push({ kind: "other", text: cell });
    else {
      const ends: number[] = [];
      if (start >= wordEnd) {
        wordEnd = next(/\s/g, text, start);
        ends.push(wordEnd);
      }
      // A query may have a list of URLs in it.
      if (cell.includes("?")) ends.push(Math.min(wordEnd, next(END, text, at + 1)));
      const uncut = ends.filter((end) => end > at).map((end) => text.slice(start, end));
      items.push({ kind: kind ?? usual, text: cell, uncut });
    }
  }
  return items;
}

/** The cells of a table's row (RFC 4180), with their quotes. */
export function cellsOf(line: string, separator: string): string[] {
  const cells: string[] = [];
  for (let at = 0; at <= line.length; ) {
    const start = skip(/ */y, line, at);
    const found = line.indexOf(separator, line[start] === '"' ? (quotedAt(line, start)?.end ?? at) : at);
    const end = found < 0 ? line.length : found;
    cells.push(line.slice(at, end));
    at = end + 1;
  }
  return cells;
}

/** What is between the quote at `start` and its partner, if that ends a cell. */
function quotedAt(text: string, start: number): { readonly inner: string; readonly end: number } | undefined {
  const opener = text.startsWith("**", start) ? "**" : (text[start] ?? "");
  const closer = CLOSERS.get(opener);
  if (closer === undefined) return undefined;
  const first = start + opener.length;
  for (let at = text.indexOf(closer, first); at >= 0; at = text.indexOf(closer, at + 1)) {
    const end = at + closer.length;
    if (closer === '"' && text[end] === '"') at += 1;
    else if (/^(?:[\s,;|\])}\p{Cf}]|\.?$)/u.test(text.slice(end, end + 2))) {
      return { inner: closer === '"' ? text.slice(first, at).replaceAll('""', '"') : text.slice(first, at), end };
    }
  }
  return undefined;
}

/** Tags and hosts have no separators in them, so several may follow one `tag:`. */
const endOfNames = (text: string, start: number): number =>
  next(/\s#(?:\s|$)|[\s,;|](?=["']?(?:https?:\/\/|(?:url|prefix|tag|host):))/gi, text, start);

/** `[text](url)` of Markdown. */
const withoutLinks = (line: string): string =>
  line.replace(/\[([^[\]]*)\]\(((?:https?:\/)?\/(?:[^\s()]|\([^\s()]*\))*)\)/gi, "$1\t$2\t");

/**
 * Git puts a name with unusual characters in quotes, and writes their bytes in octal (`core.quotePath`). A script may
 * have put the site's address before that.
 */
function withoutGitQuotes(line: string): string {
  const [, before, name] = /^([^"]*)"((?:[^"\\]|\\[0-7]{3}|\\["\\])*)"$/.exec(line) ?? [];
  if (name === undefined || !name.includes("\\")) return line;
  const byteOf = (written: string): number =>
    written.length === 3 ? Number.parseInt(written, 8) : written.charCodeAt(0);
  return `${before}${name.replace(/\\([0-7]{3}|.)/g, (_, written: string) => `%${byteOf(written).toString(16).padStart(2, "0")}`)}`;
}

function skip(sticky: RegExp, text: string, from: number): number {
  sticky.lastIndex = from;
  return from + (sticky.exec(text)?.[0].length ?? 0);
}

/** Where a pattern matches next, or the end of the text. */
function next(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.exec(text)?.index ?? text.length;
}
