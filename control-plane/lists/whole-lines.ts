// Makes sure that a list's line is also taken literally. `https://h/film/tea,12345` may be one URL, or a URL and its
// number of visits. Invariant: a line that is a valid URL always yields that URL, for purges and prefetches, whatever
// else is read in it. The rows of a table with a heading are exempt.

import { parseUrlScope } from "../purge/scope.ts";
import type { Listed, ListOptions, ListPosition, ReadList } from "./scopes.ts";

/** One word that begins as a URL or a path. It has no wildcard in its path, and no character that delimits URLs in text. */
const ONE_URL = /^(?:(?:https?:)?\/\/[^/?#,;|]+(?=[/?])|(?=\/(?!\/)))[^*?]*(?:\?(?!\*$).*)?$/i;
const IN_NO_URL = /[\s"<>\\\p{Cc}]|[^\P{Cf}\u200c\u200d]/u;
/** Matches a character that can make a URL ambiguous, such as a comma. */
const MAY_MISLEAD = /[^\w\-.~%/:?=&+@]/;
/** Matches a separator that is probably not part of a URL: trailing, before another URL or path, or in `&amp;`. */
const SEEMS_JOINED = /[,;|](?:$|https?:)|^\/.*[,;|]\/|&amp;/i;

/** Parses a whole line as one normalized URL; undefined if it is not one. */
export function urlOfLine(written: string, { usual = "url", site = "" }: ListOptions): string | undefined {
  if (usual !== "url" || IN_NO_URL.test(written) || !ONE_URL.test(written)) return undefined;
  const parsed = parseUrlScope((/^\/(?!\/)/.test(written) ? site : "") + written.replace(/#.*/, ""));
  return parsed.kind === "scope" && parsed.scope.kind === "url" ? parsed.scope.url : undefined;
}

/** Adds to `list` each of its `lines` that is a valid URL as written. */
export function withWholeLines(list: ReadList, lines: readonly ListPosition[], options: ListOptions): ReadList {
  if (list.kind === "invalid" || !lines.some(({ written }) => MAY_MISLEAD.test(written))) return list;
  const wholes = lines.flatMap(({ written, line }) => {
    const value = urlOfLine(written, options);
    return value === undefined ? [] : [{ value, line, hasSeparator: /[,;|]/.test(written) }];
  });
  // If every line is a URL and one has no separator, the list is no table. Whole lines are then likelier than their
  // parts.
  const isPlain =
    wholes.length === lines.length &&
    wholes.some(({ hasSeparator }) => !hasSeparator) &&
    !lines.some(({ written }) => SEEMS_JOINED.test(written));
  const byLine = new Map(wholes.map((whole) => [whole.line, whole]));
  const scopes = new Map<string, Listed>();
  for (const scope of list.scopes) {
    const whole = byLine.get(scope.line ?? 0);
    const canBeRequested = scope.kind === "url" && !scope.value.startsWith("//");
    const isGuess = whole && whole.value !== scope.value && (!canBeRequested || (isPlain && whole.hasSeparator));
    scopes.set(`${scope.kind} ${scope.value}`, isGuess ? { ...scope, isAlternative: true } : scope);
  }
  for (const { value, line } of wholes) {
    const known = scopes.get(`url ${value}`);
    if (known !== undefined && !known.isAlternative && !known.isAside) continue;
    scopes.set(`url ${value}`, { kind: "url", value, line, isAlternative: !isPlain, isWholeLine: true });
  }
  return { ...list, scopes: [...scopes.values()] };
}
