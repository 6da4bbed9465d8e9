// Keeps a guess from beating the literal text. `https://h/film/tea,12345` may be a URL, or a URL and its number of visits.
// Invariant: a line that is one URL always yields that URL, for purges and for prefetches, whatever else is read in it.
// The rows of a table with a heading are no such lines.

import { parseUrlScope } from "../purge/scope.ts";
import type { Listed, ListOptions, ListPosition, ReadList } from "./scopes.ts";

/** One word that begins as a URL or a path. It has no wildcard in its path, and no character that delimits URLs in text. */
const ONE_URL = /^(?:(?:https?:)?\/\/[^/?#,;|]+(?=[/?])|(?=\/(?!\/)))[^*?]*(?:\?(?!\*$).*)?$/i;
const IN_NO_URL = /[\s"<>\\\p{Cc}]|[^\P{Cf}\u200c\u200d]/u;
/** Without these characters, a URL has one likely reading. */
const MAY_MISLEAD = /[^\w\-.~%/:?=&+@]/;
/** A separator that is hardly a URL's own: at the end, before another item of the same form, or from HTML. */
const SEEMS_JOINED = /[,;|](?:$|https?:)|^\/.*[,;|]\/|&amp;/i;

/** The normal form of the URL that a whole line is; undefined if it is none. */
export function urlOfLine(written: string, { usual = "url", site = "" }: ListOptions): string | undefined {
  if (usual !== "url" || IN_NO_URL.test(written) || !ONE_URL.test(written)) return undefined;
  const parsed = parseUrlScope((/^\/(?!\/)/.test(written) ? site : "") + written.replace(/#.*/, ""));
  return parsed.kind === "scope" && parsed.scope.kind === "url" ? parsed.scope.url : undefined;
}

/** Adds the URLs that whole `lines` are to the `list` that was read from them. */
export function withWholeLines(list: ReadList, lines: readonly ListPosition[], options: ListOptions): ReadList {
  if (list.kind === "invalid" || !lines.some(({ written }) => MAY_MISLEAD.test(written))) return list;
  const wholes = lines.flatMap(({ written, line }) => {
    const value = urlOfLine(written, options);
    return value === undefined ? [] : [{ value, line, hasSeparator: /[,;|]/.test(written) }];
  });
  // Every row of a table has a separator. So this list is none, and what was cut from its lines is the less likely reading.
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
