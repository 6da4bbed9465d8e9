// The grammar of a list's line: a bullet, then items between quotes and separators, then a note. It never searches a
// line: one that does not begin with an item has none. What an item's text means is decided in readings.ts.
// Invariant: text beside a URL never becomes a tag, a host or a prefix, because a page's author may have written it.

/** Quotes within quotes that are removed, as of code in a spreadsheet's cell. */
const NESTED_QUOTES = 4;
/** How far a closing quote is looked for, and past how many others. Otherwise a line of quotes takes quadratic time. */
const QUOTED_ITEM_CHARACTERS = 32_768;
const INNER_QUOTES = 64;

export type ItemKind = "url" | "prefix" | "tag" | "host";

/** A URL or a prefix, or any number of tags or hosts. */
export interface Item {
  readonly kind: ItemKind;
  readonly text: string;
  /** It begins with its kind, as in `tag: news`. */
  readonly isNamed?: boolean;
  /** A format has delimited it, so separators in it are its own. */
  readonly isDelimited?: boolean;
  /** Other texts that may be meant, such as a longer one, if what seems to be the next item may belong to it. */
  readonly rivals?: readonly string[];
}

/** Opening quotes and brackets, with what closes them. */
const CLOSERS: ReadonlyMap<string, string> = new Map(
  Object.entries({ '"': '"', "'": "'", "`": "`", "“": "”", "‘": "’", "„": "“", "«": "»", "<": ">", "**": "**" }),
);

/** Bullets, numbers, dates and check boxes, git's letter for a change, or the variable that a list in code is for. */
const BULLETS = /^(?:(?:[-*+•◦>]|\[?\d[\d.:-]*[)\]]?|\[[ x]\]|[ACDMRT]\d*)\s+){1,3}|^(?:\w+ )?urls ?= ?(?=\[)/i;
const BEGINNING = /^(?:https?:\/\/|\/)/i;
const KIND = /(url|prefix|tag|host):\s*/iy;
/** Separators, brackets of a list in code, and characters that take no space. */
const BETWEEN = /[\s,;|[\](){}\p{Cf}]*/uy;
/** Where a URL ends at the latest: at a tab, a comment, or a separator before the next item. */
const END =
  /\t|\s#(?:\s|$)|[\s,;|](?=[\p{Cf}([]{0,4}(?:["'`“‘„«<]|\*\*|https?:\/\/|\/(?! +[^\s/])|(?:url|prefix|tag|host):))/giu;
/** Where tags and hosts end. They have no separators in them, so several may follow one `tag:`. */
const END_OF_NAMES = /\t(?=\/)|\s#(?:\s|$)|[\s,;|](?=["']?(?:https?:\/\/|(?:url|prefix|tag|host):))/gi;

/**
 * The items of a line; undefined if it is no list's line. `usual`: the kind of an item that does not name its own.
 */
export function itemsOf(line: string, usual: ItemKind): Item[] | undefined {
  if (usual === "tag" || usual === "host") return [{ kind: usual, text: line }];
  const items = itemsIn(withoutLinks(withoutGitQuotes(line.trim().replace(BULLETS, ""))), usual, 0);
  const scopes = items?.filter(({ kind }) => kind !== "url") ?? [];
  const isMixed = scopes.some(({ isNamed }) => isNamed) && items?.some(({ isNamed }) => !isNamed);
  return isMixed ? undefined : items;
}

/** The items of a table's cell or a JSON string. */
export function itemsOfValue(value: string, usual: ItemKind): Item[] | undefined {
  const items = value.split("\n").flatMap((line) => (line.trim() === "" ? [] : itemsOf(line, usual)));
  if (items.length === 0 || items.includes(undefined)) return undefined;
  const all = items.map((item) => ({ ...(item as Item), isDelimited: true }));
  const [first] = all;
  // A query that seems to end before another URL more likely has that URL in it.
  if (all.length === 1 || !first?.text.includes("?") || !value.startsWith(first.text) || /\s/.test(value)) return all;
  return [{ ...first, text: value, rivals: all.map(({ text }) => text) }];
}

function itemsIn(text: string, usual: ItemKind, depth: number): Item[] | undefined {
  const items: Item[] = [];
  /** The end of the word that the last URL began. */
  let wordEnd = 0;
  for (let at = skip(BETWEEN, text, 0); at < text.length; at = skip(BETWEEN, text, at)) {
    if (text[at] === "#" && items.length > 0) break;
    KIND.lastIndex = at;
    const named = KIND.exec(text);
    const kind = (named?.[1]?.toLowerCase() as ItemKind | undefined) ?? usual;
    const [start, isNamed] = [at + (named?.[0].length ?? 0), named !== null];
    if (kind === "tag" || kind === "host") {
      at = next(END_OF_NAMES, text, start);
      items.push({ kind, text: text.slice(start, at), isNamed });
      continue;
    }
    const quoted = depth < NESTED_QUOTES ? quotedAt(text, start) : undefined;
    const inner = quoted?.inner === undefined ? undefined : itemsIn(quoted.inner, kind, depth + 1);
    if (quoted !== undefined && inner !== undefined) {
      at = quoted.end;
      for (const item of inner) items.push(isNamed ? { ...item, isNamed } : item);
      continue;
    }
    const end = next(END, text, start + 1);
    // A quote without its partner is from a cell of several lines.
    const url = text.slice(start, end).replace(/^["'`“‘„«<]+/, "");
    if (quoted !== undefined || !(isNamed || BEGINNING.test(url))) {
      const last = items.pop();
      if (last === undefined || !isNote(text.slice(at))) return undefined;
      // A file's name may have words in quotes.
      const whole = /\.[a-z]\w{1,4}$/i.test(text) && text.startsWith(`${last.text} `) ? [text] : [];
      return [...items, { ...last, rivals: [...(last.rivals ?? []), ...whole] }];
    }
    if (!isOneUrl(url)) return undefined;
    // After words, a slash is theirs.
    if (
      /\s/.test(
        items
          .at(-1)
          ?.text.replace(/[\s,;|]$/, "")
          .trim() ?? "",
      ) &&
      url.startsWith("/")
    )
      return undefined;
    const ends: number[] = [];
    if (start >= wordEnd) {
      wordEnd = next(/\s/g, text, start);
      ends.push(wordEnd);
    }
    // A query may have a list of URLs in it.
    if (url.includes("?")) ends.push(Math.min(wordEnd, next(END, text, end + 1)));
    items.push({
      kind,
      text: url,
      isNamed,
      rivals: ends.filter((one) => one > end).map((one) => text.slice(start, one)),
    });
    at = end;
  }
  return items.length > 0 ? items : undefined;
}

const HOST_AND_PATH = /^(?:[a-z0-9-]+\.)+[a-z]{2,}\//i;

/** Whether a word is a URL, or one with a wrong or missing beginning. */
export const seemsUrl = (word: string): boolean => /^\w*:\/\/|^www\./i.test(word) || HOST_AND_PATH.test(word);

const wordsOf = (text: string): string[] => text.split(/[\s,;|"'`<([]+/);

/** Whether the rest of a line can be passed over: it names no scope, and does not continue on the next line. */
const isNote = (text: string): boolean =>
  text.split('"').length % 2 === 1 &&
  !wordsOf(text).some((word) => seemsUrl(word) || /^\/\S|^prefix(?:es)?$|^(?:url|prefix|tag|host):/i.test(word));

/** Whether no mistyped URL follows the first. A name in a URL's own path or query is none. */
function isOneUrl(text: string): boolean {
  if (!/[\s,;|]/.test(text)) return true;
  const host = /^https?:\/\/([^/]+\/)/i.exec(text)?.[1];
  return wordsOf(text)
    .slice(1)
    .every((word) => !/^prefix(?:es)?$|^\w*:\/\/|^www\./i.test(word) && !(host && word.startsWith(host)));
}

/** What is between the quote at `start` and its partner, if that ends an item. No `inner` if it cannot be decoded. */
function quotedAt(
  text: string,
  start: number,
): { readonly inner?: string | undefined; readonly end: number } | undefined {
  const opener = text.startsWith("**", start) ? "**" : (text[start] ?? "");
  const closer = CLOSERS.get(opener);
  if (closer === undefined) return undefined;
  const first = start + opener.length;
  const rest = text.slice(first, first + QUOTED_ITEM_CHARACTERS);
  for (let [at, passed] = [rest.indexOf(closer), 0]; at >= 0 && passed < INNER_QUOTES; passed += 1) {
    const end = first + at + closer.length;
    if (closer === '"' && text[end] === '"') at += 1;
    else if (/^(?:[\s,;|\])}\p{Cf}]|\.?$)/u.test(text.slice(end, end + 2))) {
      const inner = rest.slice(0, at);
      return { inner: withoutEscapes(closer === '"' ? inner.replaceAll('""', '"') : inner), end };
    }
    at = rest.indexOf(closer, at + 1);
  }
  return undefined;
}

/** A string from code with its escapes decoded; undefined if they are not JSON's. */
function withoutEscapes(text: string): string | undefined {
  if (!text.includes("\\")) return text;
  try {
    return JSON.parse(`"${text}"`) as string;
  } catch {
    // Other languages' escapes, and Windows' paths, would name a URL that does not exist.
    return undefined;
  }
}

/** `[text](url)` of Markdown. */
const withoutLinks = (line: string): string =>
  line.replace(/\[[^[\]]*\]\(((?:https?:\/)?\/(?:[^\s()]|\([^\s()]*\))*)\)/gi, "$1\t");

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
