// A route's path patterns as the edge may match them for a guard: in any case, unescaped, and with or without a final
// slash (edge/route/protected-route.ts). Invariant: in doubt, two patterns overlap.

import { memoizedFor } from "../runtime/memoized.ts";
import { unescapedOnce } from "../runtime/url/unescaping.ts";
import { patternCovers } from "../schema/covering.ts";
import { pathsOf } from "../schema/route-overlap.ts";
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
