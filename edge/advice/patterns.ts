// The path patterns of the narrowest route that covers some observed paths, and the pages like them. A pattern needs
// several paths that it stands for. It never matches a path that has to stay as it is, and never takes requests from a
// later route.

import type { Route } from "../../config/schema/schema.ts";
import { anyOf, comparable, spellPath } from "../route/match-route.ts";

/** Patterns of one route: more are not read before they are copied. */
export const MOST_PATTERNS = 24;
/** Paths that a folder needs for `/folder/*`. */
const PATHS_OF_A_FOLDER = 2;
/** The same for `*.html`, which says less about them, unless their responses say that they are `public`. */
const PATHS_OF_AN_ENDING = { public: 2, unknown: 3 } as const;

/** Whether a path matches one of the patterns, as it would in a route. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const matches = anyOf(patterns.map((pattern) => comparable(spellPath(pattern))));
  return (path) => matches(comparable(path));
}

/** Patterns for the `wanted` paths of `route`, none of which matches one of `others`. Those of the first paths come first. */
export function patternsFor(
  wanted: readonly string[],
  others: readonly string[],
  route: Route,
  responses: keyof typeof PATHS_OF_AN_ENDING = "unknown",
): string[] {
  const patterns = new Map<string, string>();
  const cover = (candidatesOf: (path: string) => readonly string[], least: number): void => {
    for (const path of wanted) {
      if (patterns.has(path)) continue;
      const open = wanted.filter((other) => !patterns.has(other));
      const [best] = candidatesOf(path)
        .filter((pattern) => isWithin(pattern, route) && !others.some(matcherOf([pattern])))
        .map((pattern) => ({ pattern, paths: open.filter(matcherOf([pattern])) }))
        .sort((a, b) => b.paths.length - a.paths.length || b.pattern.length - a.pattern.length);
      // The first page ends like the others, although no pattern for endings matches it.
      const alike = best?.pattern === "*/" && wanted.includes("/") ? 1 : 0;
      if (best === undefined || best.paths.length + alike < least) continue;
      for (const one of best.paths) patterns.set(one, best.pattern);
    }
  };
  cover(foldersOf, PATHS_OF_A_FOLDER);
  cover(endingOf, PATHS_OF_AN_ENDING[responses]);
  return [...new Set(wanted.map((path) => patterns.get(path) ?? path))];
}

const foldersOf = (path: string): string[] =>
  [...path.matchAll(/(?<=.)\//g)].map(({ index }) => `${path.slice(0, index)}/*`);

const endingOf = (path: string): string[] => /(?<=.)(?:\.\w+|\/)$/.exec(path)?.map((ending) => `*${ending}`) ?? [];

function isWithin(pattern: string, { match: { paths } }: Route): boolean {
  const contains = (own: string): boolean =>
    own.endsWith("*") ? own === "/*" || pattern.startsWith(spellPath(own.slice(0, -1))) : own === pattern;
  return paths === undefined || paths.some(contains);
}
