// Finds the further paths at which rewrites make a route's pages available. With the rewrite `/en/*` to `/*`, the pages
// of `/admin/*` are also at `/en/admin/*`. Only folders and exact paths are followed: text after a target's `*`, as in
// `/*.html`, is ignored.

import { memoizedFor } from "../runtime/memoized.ts";
import { normalizePart } from "../runtime/url/normal-url.ts";
import { allCovered, patternCovers } from "./covering.ts";
import { pathsOf } from "./route-overlap.ts";
import type { Route } from "./schema.ts";

type Rewrites = readonly Readonly<Record<"from" | "to", string>>[];

const NO_REWRITES: Rewrites = [];

const normalized = memoizedFor(
  (rules: Rewrites): Rewrites =>
    rules.map(({ from, to }) => ({ from: normalizePart(from), to: normalizePart(to.replace(/\*.*/, "*")) })),
);

/** A route's rewrites. Routes that have only the site's share one list. */
export const rewritesOf = (route: Route): Rewrites => normalized(route.actions?.rewrite ?? NO_REWRITES);

/** What a rule makes of `path`, which its `from` covers: `/en/a/*` becomes `/a/*` by `/en/*` to `/*`. */
const rewritten = (path: string, from: string, to: string): string =>
  from.endsWith("*") && to.endsWith("*") ? to.slice(0, -1) + path.slice(from.length - 1) : to;

/** The paths that a route asks its origin for. */
const originPathsOf = memoizedFor((route: Route): readonly string[] =>
  pathsOf(route).flatMap((path) => {
    const targets: string[] = [];
    for (const { from, to } of rewritesOf(route)) {
      if (patternCovers(from, path)) return [...targets, rewritten(path, from, to)];
      if (patternCovers(path, from)) targets.push(to);
    }
    return [...targets, path];
  }),
);

/** The paths that a client can request to get `originPath` through these rules. The first matching rule applies. */
function clientPathsFor(originPath: string, rules: Rewrites): string[] {
  const firstRuleFor = (path: string): number => rules.findIndex(({ from }) => patternCovers(from, path));
  const paths = firstRuleFor(originPath) < 0 ? [originPath] : [];
  for (const [index, { from, to }] of rules.entries()) {
    if (patternCovers(to, originPath)) {
      const path = rewritten(originPath, to, from);
      if (firstRuleFor(path) === index) paths.push(path);
    } else if (patternCovers(originPath, to) && firstRuleFor(from) === index) paths.push(from);
  }
  return paths;
}

const foundFor = memoizedFor((_: Route): Map<Rewrites, readonly string[]> => new Map());

/** The paths outside `owner` that lead to its pages, for a route with the same origin and these `rules`. */
export const secondPaths = (owner: Route, rules: Rewrites): readonly string[] =>
  foundFor(owner).getOrInsertComputed(rules, () => {
    const paths = new Set(originPathsOf(owner).flatMap((path) => clientPathsFor(path, rules)));
    return [...paths].filter((path) => !allCovered(pathsOf(owner), [path]));
  });
