// Derives each region's current hub from the logged join events. A hub that loses its log continues under a new id, as
// a new *incarnation*, and only the newest one is a member. Wall clocks only break ties between incarnations that do
// not know of each other.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { JoinEvent } from "../purge/event.ts";
import { isLater } from "../purge/log-order.ts";
import type { HubId } from "../purge/vector.ts";

/**
 * The id of each region's current hub: the one that no other has replaced. `joins` may be in any order and repeated.
 * `before` lists further ids known to be replaced.
 */
export function members(joins: readonly JoinEvent[], before: readonly HubId[] = []): ReadonlyMap<RegionId, HubId> {
  const replaced = replacedHubs(joins, before);
  const newest = new Map<RegionId, JoinEvent>();
  for (const event of joins) {
    const rival = newest.get(event.region);
    if (!replaced.has(event.dot.hub) && (rival === undefined || isLater(event, rival))) newest.set(event.region, event);
  }
  return new Map([...newest].map(([region, event]) => [region, event.dot.hub]));
}

/** The ids of the hubs' logs that newer ones have replaced. */
export function replacedHubs(joins: readonly JoinEvent[], before: readonly HubId[] = []): ReadonlySet<HubId> {
  return new Set([...before, ...joins.flatMap((event) => event.replaces)]);
}

/**
 * The ids of the earlier logs of `region` that its current hub, `own`, has yet to mark as replaced. The hub does so
 * with another join event.
 */
export function unreplaced(
  joins: readonly JoinEvent[],
  own: HubId,
  region: RegionId,
  before: readonly HubId[] = [],
): readonly HubId[] {
  const ours = joins.filter((event) => event.region === region);
  const alreadyReplaced = replacedHubs(
    ours.filter((event) => event.dot.hub === own),
    before,
  );
  const others = new Set(ours.map((event) => event.dot.hub).filter((hub) => hub !== own && !alreadyReplaced.has(hub)));
  return [...others].sort();
}
