// Compares the `match` of routes: whether two of them share requests, or one covers the other. A configuration may have
// hundreds of routes, and each check compares all pairs, so results are cached.

import { memoizedFor } from "../runtime/memoized.ts";
import { normalizePart } from "../runtime/url/normal-url.ts";
import { allCovered, methodsCovered, Positions, patternCovers } from "./covering.ts";
import type { Route } from "./schema.ts";

export const pathsOf = memoizedFor(({ match }: Route): readonly string[] => match.paths?.map(normalizePart) ?? ["/*"]);

/** Whether some text matches both patterns. A prefix and a suffix, such as `/a/*` and `*.jpg`, always overlap. */
export function overlap(one: string, other: string): boolean {
  if ((one[0] === "*" && other.endsWith("*")) || (other[0] === "*" && one.endsWith("*"))) return true;
  return patternCovers(one, other) || patternCovers(other, one);
}

/** Whether some path matches a pattern of each list. */
export const anyOverlap = (some: readonly string[], others: readonly string[]): boolean =>
  some.some((one) => others.some((other) => overlap(one, other)));

/** The first folders of these patterns, such as `/a/` for `/a/b/*`. "any" if a wildcard leaves one open. */
const firstFoldersOf = memoizedFor((patterns: readonly string[]): ReadonlySet<string> | "any" => {
  const folders = patterns.map((pattern) => /^\/[^/*]*(?:\/|$)/.exec(pattern)?.[0]);
  return folders.every((folder) => folder !== undefined) ? new Set(folders) : "any";
});

/** A quick test before `anyOverlap`, for lists that are compared often and never change: false if they cannot overlap. */
export function mayOverlap(some: readonly string[], others: readonly string[]): boolean {
  const [folders, otherFolders] = [firstFoldersOf(some), firstFoldersOf(others)];
  return folders === "any" || otherFolders === "any" || [...folders].some((one) => otherFolders.has(one));
}

const coversAHostOf = (wide: Route, { match: { hosts } }: Route): boolean =>
  hosts?.some((host) => allCovered(wide.match.hosts, [host])) ?? true;

/** Whether the routes have a host and a method in common. */
export function sharesHostAndMethod(one: Route, other: Route): boolean {
  const sharesMethod = [...(one.match.methods ?? ["GET"]), ...(other.match.methods ?? [])].some((method) =>
    [one, other].every(({ match }) => methodsCovered(match.methods, [method])),
  );
  return sharesMethod && (coversAHostOf(one, other) || coversAHostOf(other, one));
}

/** Caches a route's results of `sharesRequests`, because the warnings compare the same pairs repeatedly. */
const sharedWith = memoizedFor((_: Route): Map<Route, boolean> => new Map());

/** Whether a request may match both routes. */
export const sharesRequests = (one: Route, other: Route): boolean =>
  sharedWith(one).getOrInsertComputed(
    other,
    () => sharesHostAndMethod(one, other) && anyOverlap(pathsOf(one), pathsOf(other)),
  );

/** Caches a route's results of `isWithin`, for the same reason. */
const coveredBy = memoizedFor((_: Route): Map<Route, boolean> => new Map());

/** Whether `wide` matches every request of `narrow`. If `wide` comes first, the configuration is invalid. */
export const isWithin = (narrow: Route, wide: Route): boolean =>
  wide.match.when === undefined &&
  coveredBy(wide).getOrInsertComputed(
    narrow,
    () =>
      allCovered(wide.match.hosts, narrow.match.hosts) &&
      allCovered(pathsOf(wide), pathsOf(narrow)) &&
      methodsCovered(wide.match.methods, narrow.match.methods),
  );

/**
 * Returns a function that lists the indexes of the routes covering a path pattern, as `/a/*` covers `/a/b/*`. Routes
 * with `when` are left out.
 */
const takersIn = memoizedFor((routes: readonly Route[]): ((path: string) => readonly number[]) => {
  const positions = new Positions();
  for (const [position, route] of routes.entries()) {
    if (route.match.when === undefined) positions.add(pathsOf(route), position);
  }
  const ofEveryPath = positions.coveringFirst(["/*"]);
  const found = new Map<string, readonly number[]>();
  return (path) => found.getOrInsertComputed(path, () => [...positions.coveringFirst([path]), ...ofEveryPath]);
});

/** Whether `route`, through one of `paths`, takes a request that would otherwise reach `later`. */
export function takesRequestsFrom(
  route: Route,
  paths: readonly string[],
  later: Route,
  routes: readonly Route[],
): boolean {
  if (!sharesHostAndMethod(route, later)) return false;
  const [both, end] = [[route.match, later.match], routes.indexOf(later)];
  const takesFromBoth = (other: Route): boolean =>
    other !== route &&
    both.some(({ hosts }) => allCovered(other.match.hosts, hosts)) &&
    both.some(({ methods }) => methodsCovered(other.match.methods, methods));
  const isLeft = (path: string): boolean =>
    !takersIn(routes)(path).some((position) => position < end && takesFromBoth(routes[position] as Route));
  return anyOverlap(paths.filter(isLeft), pathsOf(later).filter(isLeft));
}
