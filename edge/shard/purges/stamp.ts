// Computes the stamp (`seen`) that one cache sends to another with a response. The stamp names the purges that are
// known not to invalidate the response. It is a vector: for each region's log, the number of the last such purge, like
// `weur.5`. The stamp starts as the purges that were known when the origin fetch began. It must sometimes be raised,
// because a cache that has too many purges to remember folds the older ones into one purge of everything:
//
// 1. The origin shield fetches a page while it knows `weur.5`. The purges `weur.6` to `weur.9` follow, and none matches
//    the page.
// 2. A regional cache has folded these purges, and would reject the page with the stamp `weur.5` every time.
// 3. The shield has checked the page against each of them, so it can safely respond with the stamp `weur.9`.
//
// The stamp is raised only to the purges that the requesting cache knows. That cache would have to fetch any later
// purges first.

import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import type { PurgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { coversAll, join, type Vector } from "../../../control-plane/purge/vector.ts";
import type { RequestContext } from "../../tier/wire.ts";

/**
 * Returns the stamp for a cache that will store the response: `seen`, plus the purges in that cache's `vector`. If a
 * purge matches, `seen` is unchanged, so that the purge applies there too.
 */
export function stampFor(
  { tier, askedAs, vector }: Pick<RequestContext, "tier" | "askedAs" | "vector">,
  purges: PurgeSet,
  target: PurgeTarget,
  seen: Vector,
): Vector {
  // The stamp is raised only over purges that this node has without gaps, since only those were checked.
  const isStored = tier === "shield" || askedAs === "earlier-owner";
  if (!isStored || coversAll(seen, vector) || !coversAll(purges.vector, vector)) return seen;
  // mutant: stamps-as-they-were
  return purges.verdict(target, seen) === "alive" ? join(seen, vector) : seen;
}
