// Generalizes observed paths to a route's patterns. A pattern also covers paths that nobody has requested yet, so it is
// narrow: a folder of files (`/img/*`), or one of items with ids (`/api/products/*`). Only files that are too many for a
// screen get outer folders and types (`*.png`). No pattern matches another observed path, or takes requests from a later
// route. Pages need none: they get their lifetime on their present route.
// A route that would have to list more than ten single paths is not advised. Feeds are the exception: their route lists
// the ten busiest at most.

import { MASK } from "../../config/runtime/metrics/masked-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { namesFile } from "../request/static-files.ts";
import { anyOf, comparable, normalizePath } from "../route/match-route.ts";

/** The minimum number of observed paths that are merged into one pattern. */
const PATHS_OF_A_PATTERN = 2;
/** The maximum number of exact paths in a printed list. `MAX_ENTRIES` limits the whole list, patterns included. */
const MAX_SINGLE_PATHS = 10;
const MAX_ENTRIES = 20;
/** The deepest folder level that is tried when paths are merged into patterns. Shallower levels follow. */
const MAX_DEPTH = 6;

/** Whether a path matches one of the patterns, as it would in a route. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const matches = anyOf(patterns.map((pattern) => comparable(normalizePath(pattern))));
  return (path) => matches(comparable(path));
}

/** `/admin` for `/admin/posts/7`, and nothing for `/Tea` or `/Tea/`. */
export const firstFolderOf = (path: string): string => /^\/[^/]+(?=\/.)/.exec(path)?.[0] ?? "";

/**
 * Matches a path that ends in `7`, `7.json`, `7-green-tea`, `…` (a hidden part), a UUID or `p35zbATmP9`, and not in
 * `v2` or `tea-500g`.
 */
const ENDS_IN_ID = /\/(?:\u2026|\d+|(?=[a-z]*\d)[a-z\d]{8,})(?:[-.][^/]*)?\/*$/i;

/**
 * The folder's pattern for a file or a path that ends in an id: `/api/teas/*` for `/api/teas/7`. Empty for any other
 * path.
 */
export const patternsLike = (path: string): string[] =>
  namesFile(path) || ENDS_IN_ID.test(path) ? folderPatterns(path) : [];

/** The pattern for a path's folder: `/img/*` for `/img/a.png`. Empty at the top level. */
export const folderPatterns = (path: string): string[] => /^\/.+\/(?=.)/.exec(path)?.map((one) => `${one}*`) ?? [];

/**
 * Turns a path with a masked (hidden) part into a pattern: `/reset/…` becomes `/reset/*`. Other paths are unchanged.
 */
export const coveringMask = (path: string): string => path.replace(new RegExp(`${MASK}.*`), "*");

/** Patterns for the `wanted` paths of `route`, none of which matches one of `others`. They may be too many to print. */
export function patternsFor(
  wanted: readonly string[],
  others: readonly string[],
  route: Route,
  widen: (path: string) => string[] = patternsLike,
): string[] {
  const all = [...Map.groupBy(wanted, (path) => widen(path)[0] ?? path).values()].flatMap((alike) => {
    // A path with a masked (hidden) part, such as `/reset/…`, cannot be listed in a route.
    const whole = alike.filter((path) => !path.includes(MASK));
    const patterns =
      alike.length < PATHS_OF_A_PATTERN && whole.length > 0
        ? []
        : widen(alike[0] ?? "").filter((one) => !one.includes(MASK));
    const isSafe = patterns.every((pattern) => isWithin(pattern, route)) && !others.some(matcherOf(patterns));
    return patterns.length > 0 && isSafe ? patterns : whole;
  });
  const isCovered = matcherOf(all.filter((one) => one.endsWith("*")));
  const narrow = all.filter((one) => one.endsWith("*") || !isCovered(one));
  // Do not widen data paths further: their TTL applies to every response, and the folder above `/api/teas/7` may hold a
  // cart.
  const data = widen === patternsLike ? wanted.filter((path) => !namesFile(path)) : [];
  const mayWiden = (entry: string): boolean =>
    (isPattern(entry) || widen(entry).length > 0 || isLooseFile(entry)) && !data.some(matcherOf([entry]));
  return shortened(narrow, others, route, mayWiden);

  /** Whether a path is a file that a pattern such as `*.png` may cover. */
  function isLooseFile(path: string): boolean {
    return namesFile(path) && widen(`/folder${path}`).length > 0;
  }
}

const isPattern = (entry: string): boolean => entry.includes("*");

/** Whether a list of paths and patterns is short enough to be printed. */
export const fitsScreen = (entries: readonly string[]): boolean =>
  entries.length <= MAX_ENTRIES && entries.filter((entry) => !isPattern(entry)).length <= MAX_SINGLE_PATHS;

/**
 * Shortens a list of paths and patterns for printing. If it is too long, only the patterns remain; if still too long,
 * nothing.
 */
export const printable = (entries: readonly string[]): string[] =>
  [[...entries], entries.filter(isPattern)].find(fitsScreen) ?? [];

/** Keeps all patterns, and at most `MAX_SINGLE_PATHS` single paths: those with the most requests. */
export function withBusiestPaths(
  entries: readonly string[],
  misses: readonly { readonly path: string; readonly requests: number }[],
): string[] {
  const requestsOf = (entry: string): number =>
    misses.reduce((sum, { path, requests }) => (path === entry ? sum + requests : sum), 0);
  const counts = entries.flatMap((entry) => (isPattern(entry) ? [] : requestsOf(entry))).sort((a, b) => b - a);
  return entries.filter((entry) => isPattern(entry) || requestsOf(entry) > (counts[MAX_SINGLE_PATHS] ?? 0));
}

type Widening = (entry: string) => string | undefined;

const folderAt = (depth: number): Widening => {
  const folder = new RegExp(`^(?:/[^/]+){${depth}}/`);
  return (entry) => folder.exec(entry)?.[0].concat("*");
};

/**
 * The ways to widen a path into a pattern, narrowest first: outer folders, `/.*` for hidden files, and extensions such
 * as `*.png`.
 */
const WIDENINGS: readonly Widening[] = [
  ...Array.from({ length: MAX_DEPTH }, (_, index) => folderAt(MAX_DEPTH - index)),
  (entry) => (entry.startsWith("/.") ? "/.*" : undefined),
  (entry) => /\.[a-z][a-z\d]{1,4}$/i.exec(entry)?.[0].replace(".", "*."),
];

/**
 * Merges entries into wider patterns, until the list is short enough to print or cannot be merged further. No new
 * pattern matches one of `others`.
 */
export function shortened(
  entries: readonly string[],
  others: readonly string[],
  route: Route,
  mayWiden: (entry: string) => boolean = () => true,
): string[] {
  let list = [...entries];
  for (const widening of WIDENINGS) {
    if (fitsScreen(list)) break;
    list = [...Map.groupBy(list, (entry) => (mayWiden(entry) ? widening(entry) : undefined))].flatMap(
      ([wide, alike]) => {
        if (wide === undefined || wide.includes(MASK) || alike.length < PATHS_OF_A_PATTERN) return alike;
        return isWithin(wide, route) && !others.some(matcherOf([wide])) ? wide : alike;
      },
    );
  }
  return list;
}

/** Whether a route matches all paths of a pattern. */
export function isWithin(pattern: string, { match: { paths } }: Route): boolean {
  const contains = (own: string): boolean => own.endsWith("*") && pattern.startsWith(normalizePath(own.slice(0, -1)));
  return paths === undefined || paths.some(contains);
}
