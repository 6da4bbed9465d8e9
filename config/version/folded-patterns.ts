// A route's path patterns as the edge may match them for a guard: in any case, unescaped, and with or without a final
// slash (edge/route/protected-route.ts). Invariant: in doubt, two patterns overlap.

import { memoizedFor, remembered } from "../runtime/memoized.ts";
import { unescapedOnce } from "../runtime/url/unescaping.ts";
import { patternCovers } from "../schema/covering.ts";
import { pathsOf } from "../schema/route-order.ts";
import type { Route } from "../schema/schema.ts";

/** What origins read in several ways: escapes, parameters, double slashes, and dots or spaces that end a segment. */
const HAS_MANY_READINGS = /[%;?#\\\p{Cc}\uFFFD]|\/[/ ]|[. ](?:\/|$)/u;

/** A pattern without case and escapes. A pattern with many readings stands for every path. */
export function folded(pattern: string): string {
  const text = unescapedOnce(pattern).toUpperCase().toLowerCase().replaceAll("\u0307", "");
  return HAS_MANY_READINGS.test(text) ? "/*" : text;
}

export const foldedPathsOf = memoizedFor((route: Route): readonly string[] => pathsOf(route).map(folded));

/**
 * The paths outside a route that differ from one of its own by a final slash: `/admin` for `/admin/*`, and `/login/` for
 * `/login`. They are not folded.
 */
export const slashVariantsOf = memoizedFor((route: Route): readonly string[] => {
  const variants = pathsOf(route).flatMap((path) => {
    if (/\/\*?$/.test(path)) return path.replace(/\/\*?$/, "");
    return path.endsWith("*") ? [] : `${path}/`;
  });
  return variants.filter((variant) => !pathsOf(route).some((path) => patternCovers(path, variant)));
});

/** The text with which a folded pattern's paths and their slash variants all begin. It is empty for `*.jpg`. */
const stemOf = (pattern: string): string => (pattern.startsWith("*") ? "" : pattern.replace(/\/?\*?$/, ""));

/**
 * For each route, those whose paths may overlap its own, also by a final slash. Comparing all pairs of patterns would
 * take most of a second for 256 routes. So the stems are sorted, which puts each before all that begin with it.
 */
export function neighboursAmong(routes: readonly Route[]): (route: Route) => ReadonlySet<Route> {
  const owners = new Map<string, Set<Route>>();
  for (const route of routes) {
    for (const path of foldedPathsOf(route)) remembered(owners, stemOf(path), () => new Set()).add(route);
  }
  const groups = new Map(routes.map((route) => [route, new Set<ReadonlySet<Route>>()]));
  let enclosing: string[] = [];
  for (const stem of [...owners.keys()].sort()) {
    enclosing = [...enclosing.filter((shorter) => stem.startsWith(shorter)), stem];
    const inner = owners.get(stem) as Set<Route>;
    for (const shorter of enclosing) {
      const outer = owners.get(shorter) as Set<Route>;
      for (const route of inner) groups.get(route)?.add(outer);
      for (const route of outer) groups.get(route)?.add(inner);
    }
  }
  return (route) => {
    const neighbours = new Set<Route>();
    for (const group of groups.get(route) ?? []) for (const other of group) neighbours.add(other);
    return neighbours;
  };
}
