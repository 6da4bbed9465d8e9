// Looks up the few routes that may match a host and path, because a purge may name thousands of URLs.
// Invariant: the result has every route that matches, in the configuration's order. It may have others too, so the
// caller still tests each. A visitor's route is chosen without this index (match-route.ts).

import { PatternIndex } from "../../config/schema/covering.ts";
import { type CompiledRoute, hostOf, hostPatternsOf } from "./match-route.ts";

/** Lists the candidates that may match a host and path. */
export type RouteIndex<Candidate> = (host: string, path: string) => readonly Candidate[];

/** Indexes routes by their hosts, and by the path patterns that `pathsOf` gives. Undefined stands for every path. */
export function routeIndex<Candidate extends CompiledRoute>(
  candidates: readonly Candidate[],
  pathsOf: (candidate: Candidate) => readonly string[] | undefined,
): RouteIndex<Candidate> {
  const byHost = positionsByPattern(candidates.map(({ route }) => hostPatternsOf(route)));
  const byPath = positionsByPattern(candidates.map(pathsOf));
  return (host, path) => {
    const [ofHost, ofPath] = [byHost.allMatching(hostOf(host)), byPath.allMatching(path)];
    // Either result has every matching route, so the shorter one is enough.
    const positions = new Set((countOf(ofHost) < countOf(ofPath) ? ofHost : ofPath).flat());
    return [...positions].sort((a, b) => a - b).map((position) => candidates[position] as Candidate);
  };
}

/** Maps each pattern to the positions of the lists that have it. */
function positionsByPattern(lists: readonly (readonly string[] | undefined)[]): PatternIndex<readonly number[]> {
  const positions = new Map<string, number[]>();
  for (const [position, patterns = ["*"]] of lists.entries()) {
    for (const pattern of new Set(patterns)) positions.getOrInsertComputed(pattern, () => []).push(position);
  }
  const index = new PatternIndex<readonly number[]>();
  for (const [pattern, owners] of positions) index.add(pattern, owners);
  return index;
}

const countOf = (lists: readonly (readonly number[])[]): number => lists.reduce((sum, list) => sum + list.length, 0);
