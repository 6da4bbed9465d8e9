// Reads a list that is JSON or has its items on lines, which needs no library. Invariant: a line is read, or the whole
// list is refused with its number and what it seems to be. Only empty lines, comments and a heading are passed over.

import { namesUrls } from "./columns.ts";
import { itemsOf, seemsUrl } from "./items.ts";
import { readJsonList } from "./json-list.ts";
import { CONTROL_CHARACTERS, type ListOptions, type ListPlace, ListScopes, type ReadList, refusal } from "./scopes.ts";

/** Characters of a line by which its format is recognised. */
const RECOGNISED_CHARACTERS = 4_096;

/** Formats whose lines have URLs, but not only those that are meant. */
const OTHER_FORMATS: readonly (readonly [sign: RegExp, why: string])[] = [
  [/[^\P{Cc}\t]/u, CONTROL_CHARACTERS],
  [
    /(?:^|[\s"])(?:GET|HEAD|POST)[ \t]\S*\/|\sHTTP\/[123]\b/,
    "it seems to be from an access log; cut out the URLs first, for example with awk '{print $7}'",
  ],
  [
    /^(?:\/|https?:)\S*\s+(?:\/|https?:)\S*\s+(?:30\d!?|200!?)(?:\s|$)|^(?:Redirect\w*|Rewrite\w+|rewrite) /,
    "it seems to be a rule for redirects; list only the URLs that are meant",
  ],
  [/^<(?:[?!]|\/?[a-z][\w-]*(?::\w+)?[\s>])/i, "it seems to be XML or HTML; to warm a sitemap, use prefetch --sitemap"],
];

const SEPARATOR = /[\t,;|]/;
const FORMS = "A line is a URL, a path that begins with /, or url:, prefix:, tag: or host: and a value";

/** The distinct scopes of a text that is no table. Its lines end with line feeds. */
export function readLines(text: string, options: ListOptions = {}): ReadList {
  const json = readJsonList(text, options);
  if (json !== undefined) return json;
  const { usual = "url" } = options;
  const scopes = new ListScopes(options);
  let heading: string | undefined;
  for (const place of linesOf(text)) {
    const { written } = place;
    if (usual !== "tag") {
      if (written.startsWith("#") || written === heading) continue;
      if (usual !== "host" && scopes.isEmpty && namesUrls(written)) {
        heading = written;
        continue;
      }
    }
    const start = written.slice(0, RECOGNISED_CHARACTERS);
    const other = OTHER_FORMATS.find(([sign]) => sign.test(start))?.[1];
    const isRow = heading !== undefined && heading.split(SEPARATOR).filter((cell) => cell.trim() !== "").length > 1;
    // Below a table's heading, the other columns may hold anything.
    if (other !== undefined) return { ...refusal(place, other), mayBeTable: isRow };
    const items = isRow ? undefined : itemsOf(written, usual);
    if (items === undefined) {
      const hint = scopes.isEmpty && heading === undefined ? ". If it is a heading or a title, delete it" : "";
      const why = `${isRow ? "it does not fit the heading above it" : whyNoItems(start)}${hint}. ${FORMS}`;
      return { ...refusal(place, why), mayBeTable: SEPARATOR.test(text) };
    }
    const refused = scopes.add(place, items);
    if (refused !== undefined) return refused;
  }
  return scopes.list;
}

/** What a line without items seems to be. */
export function whyNoItems(line: string): string {
  const words = line.split(/[\s,;|"'`<([]+/).filter((word) => word !== "");
  if (words.some((word) => seemsUrl(word) && !/^https?:/i.test(word))) {
    return "it seems to have a URL that does not begin with https:// or http://";
  }
  if (line.includes("\\")) return "it seems to be a Windows path, or to have escapes that are not JSON's";
  if (words.some((word) => /^(?:https?:\/)?\/\S/i.test(word))) {
    return "it seems to be text with a URL in it; give each item a line of its own, or a table a heading";
  }
  if (words.length === 1 && /\w[./]\w/.test(line)) return "it is not a scope, but seems to be a file's name or a host";
  return "it is not a scope";
}

/** The lines that have something in them. Word processors end lines with other characters, which editors do not count. */
function* linesOf(text: string): Iterable<ListPlace> {
  for (let [at, line] = [0, 1]; at < text.length; line += 1) {
    const found = text.indexOf("\n", at);
    const end = found < 0 ? text.length : found;
    for (const row of text.slice(at, end).split(/[\v\f\u0085\u2028\u2029]/)) {
      const written = row.replace(/^[^\S\t]*\p{Cf}*/u, "").trimEnd();
      if (!isBlank(written)) yield { written, line };
    }
    at = end + 1;
  }
}

/** Whether a line has only separators, a spreadsheet's note of its separator, or a fence or rule of Markdown. */
export const isBlank = (line: string): boolean => /^[\s,;|"'[\]\p{Cf}]*$|^sep=.$|^(?:```\w*|[-|: ]{3,})$/u.test(line);
