// Finds the earlier route that matches all requests of a later one. Each route is filed under its paths, or else its
// hosts, so a later route is compared only with those that cover its first path or host. It finds only definite cases,
// one earlier route at a time: two that together cover a third are not detected.

import { allCovered, methodsCovered, Positions } from "./covering.ts";
import type { Route } from "./schema.ts";

type Match = Route["match"];

const isNarrow = (patterns: readonly string[] | undefined): patterns is readonly string[] =>
  !allCovered(patterns, undefined);

const covers = (wide: Match, narrow: Match): boolean =>
  allCovered(wide.paths, narrow.paths) &&
  allCovered(wide.hosts, narrow.hosts) &&
  methodsCovered(wide.methods, narrow.methods);

/** For each match, the position of the first earlier one that covers it, if any. Paths must be normalized. */
export function coveringPositions(matches: readonly Match[]): (number | undefined)[] {
  const [byPath, byHost] = [new Positions(), new Positions()];
  const unfiled: number[] = [];
  return matches.map((match, position) => {
    const candidates = [...byPath.coveringFirst(match.paths), ...byHost.coveringFirst(match.hosts), ...unfiled];
    const covering = candidates.sort((a, b) => a - b).find((earlier) => covers(matches[earlier] as Match, match));
    // A route with conditions never covers another: some requests fail them.
    if (match.when !== undefined) return covering;
    if (isNarrow(match.paths)) byPath.add(match.paths, position);
    else if (isNarrow(match.hosts)) byHost.add(match.hosts, position);
    else unfiled.push(position);
    return covering;
  });
}
