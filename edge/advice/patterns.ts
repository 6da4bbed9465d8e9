// Generalizes observed paths to a route's patterns. A pattern also covers paths that nobody has requested yet, and no
// rule tells `/shop/green-tea` from the cart at `/shop/warenkorb`. So named pages are listed one by one. The only
// patterns are a folder of files (`/img/*`), a year's archive (`/2024/*`) and numbered pages (`/item/1*` to
// `/item/9*`). None matches another observed path, or takes requests from a later route.

import type { Route } from "../../config/schema/schema.ts";
import { namesFile } from "../request/static-files.ts";
import { anyOf, comparable, spellPath } from "../route/match-route.ts";

/** A pattern needs at least this many observed paths. */
const PATHS_OF_A_PATTERN = 2;

/** Whether a path matches one of the patterns, as it would in a route. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const matches = anyOf(patterns.map((pattern) => comparable(spellPath(pattern))));
  return (path) => matches(comparable(path));
}

/** The patterns for a path and those like it; none if it stands only for itself. */
export function patternsLike(path: string): string[] {
  if (namesFile(path)) return folderPatterns(path);
  const [archive] = /^(?:\/[^/]+)?\/(?:19|20)\d\d\/(?=[01]\d\/)/.exec(path) ?? [];
  if (archive !== undefined) return [`${archive}*`];
  const [, folder] = /^(\/.+\/)[1-9]\d*(?:[-.][^/]*)?\/?$/.exec(path) ?? [];
  return folder === undefined ? [] : [..."123456789"].map((digit) => `${folder}${digit}*`);
}

/** The pattern for a path's whole folder, unless that is the site. */
export const folderPatterns = (path: string): string[] => /^\/.+\/(?=.)/.exec(path)?.map((one) => `${one}*`) ?? [];

/** Patterns for the `wanted` paths of `route`, none of which matches one of `others`. */
export function patternsFor(
  wanted: readonly string[],
  others: readonly string[],
  route: Route,
  widen: (path: string) => string[] = patternsLike,
): string[] {
  return [...Map.groupBy(wanted, (path) => widen(path)[0] ?? path).values()].flatMap((alike) => {
    const patterns = alike.length < PATHS_OF_A_PATTERN ? [] : widen(alike[0] ?? "");
    const isSafe = patterns.every((pattern) => isWithin(pattern, route)) && !others.some(matcherOf(patterns));
    return patterns.length > 0 && isSafe ? patterns : alike;
  });
}

function isWithin(pattern: string, { match: { paths } }: Route): boolean {
  const contains = (own: string): boolean => own.endsWith("*") && pattern.startsWith(spellPath(own.slice(0, -1)));
  return paths === undefined || paths.some(contains);
}
