// Parses a list's value whose boundaries are known: an argument, a cell or a JSON string. Invariant: a value that
// begins as a URL is taken whole, and no part of it becomes a tag, a host or a prefix.

import { BEGINNING, type Item, type ItemKind, isScope, isUnclear, partsOf, withoutGitQuotes } from "./items.ts";
import { siteOf } from "./scopes.ts";

/** Where the next URL or path begins in a value that has several. */
const NEXT_ITEM = /[\s,;|]["'<]?(?=https?:\/\/|\/[^\s/])/i;
const NEXT_URL = /[\s,;|]["'<]?(?=https?:\/\/)/i;

/**
 * Extracts the URLs, prefixes, tags or hosts from an argument, table cell or JSON string. Undefined if any of its lines
 * names none.
 */
export function itemsOfValue(value: string, usual: ItemKind): Item[] | undefined {
  const lines = value.split("\n").filter((line) => line.trim() !== "");
  const items = lines.flatMap((line) => itemsOfOne(withoutGitQuotes(line.trim()), usual));
  if (items.length === 0 || items.includes(undefined)) return undefined;
  return items.map((item) => ({ ...(item as Item), isDelimited: true }));
}

/**
 * Extracts the URLs from prose such as `updated https://a.com/x`. Undefined if there are none, or if the text is
 * ambiguous or has labels such as `tag:`.
 */
export function urlsInText(text: string): Item[] | undefined {
  const parts = partsOf(text, "url");
  const urls = parts.filter((part) => part.kind !== "text").filter((part) => /^https?:/i.test(part.text));
  return urls.length === 0 || parts.some((part) => isScope(part) || isUnclear(part)) ? undefined : urls;
}

function itemsOfOne(value: string, usual: ItemKind): Item[] | undefined {
  const isUrl = (usual === "url" || usual === "prefix") && BEGINNING.test(value) && !/\t|\s#(?:\s|$)/.test(value);
  if (isUrl) return urlsOfValue(value, usual);
  // A value that is not a bare URL is parsed like a line: it may have a label, quotes, a bullet or a comment.
  const parts = partsOf(value, usual);
  const items = parts.filter((part) => part.kind !== "text");
  const isMixed = items.some(isScope) && parts.some((part) => part.kind === "text" || part.label === undefined);
  return parts[0] !== items[0] || items.length === 0 || isMixed || parts.some(isUnclear) ? undefined : items;
}

/**
 * Splits a value into URLs, since `"$(cat list)"` passes several as one argument. If the split is uncertain, the other
 * interpretation goes into `rivals`, and is purged too.
 */
function urlsOfValue(value: string, kind: ItemKind): Item[] | undefined {
  const [path = ""] = value.split("?", 1);
  if (/\s(?:prefix|tag|host):/.test(path) || isUnclear({ kind, text: path })) return undefined;
  const [first = "", ...rest] = value.split(NEXT_ITEM);
  const isPath = first.startsWith("/");
  // A query string may contain URLs, so after a `?` only white space separates two.
  const isSeveral = first.includes("?")
    ? /\shttps?:\/\//i.test(value)
    : rest.length > 0 && rest.every((next) => next.startsWith("/") === isPath);
  if (isSeveral) {
    const whole = first.includes("?") || !/\s/.test(value) ? [value] : [];
    const texts = value.split(isPath ? NEXT_ITEM : NEXT_URL);
    return texts.map((text, index) => ({ kind, text, rivals: index === 0 ? whole : [] }));
  }
  const others = rest.map((next) => (next.startsWith("/") ? (siteOf(first) ?? "") + next : next));
  // A prefix gets no shorter alternatives: they would purge more.
  return [{ kind, text: value, rivals: kind === "url" && rest.length > 0 ? [first, ...others] : [] }];
}
