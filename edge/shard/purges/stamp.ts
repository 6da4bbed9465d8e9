// The stamp (`seen`) that is sent with a response: the purges that it is known to have survived. It may be higher than
// at the time of the fetch, because a full purge set folds older purges into one purge of everything:
//
// 1. A shield fetches a page while it knows `weur.5`. The purges `weur.6` to `weur.9` follow, and none matches the
//    page.
// 2. A shard has folded these purges, and would reject the page with the stamp `weur.5` every time.
// 3. The shield has checked the page against all of them, so it safely answers with the stamp `weur.9`.
//
// The stamp is raised only up to the requesting tier's vector. A higher one would make that tier ask its hub.

import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import type { PurgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { coversAll, join, type Vector } from "../../../control-plane/purge/vector.ts";
import type { RequestContext } from "../../tier/wire.ts";

/** The stamp for a shard that will store the response. A soft-purged one keeps `seen`, so that it is stale there too. */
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
