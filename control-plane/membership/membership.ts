// The current hubs, from logged join events: one member for each region, its newest incarnation. Wall clocks only break
// ties between incarnations that do not know of each other.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { JoinEvent } from "../purge/event.ts";
import { isLater } from "../purge/log-order.ts";
import type { HubId } from "../purge/vector.ts";

/**
 * The member of each region: the incarnation that no other has replaced. `joins` may be in any order and repeated;
 * `before` lists incarnations that were replaced by joins which are no longer known.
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

/** Incarnations that were replaced. */
export function replacedHubs(joins: readonly JoinEvent[], before: readonly HubId[] = []): ReadonlySet<HubId> {
  return new Set([...before, ...joins.flatMap((event) => event.replaces)]);
}

/**
 * Earlier incarnations of a hub's own region that its join events do not replace yet. If there are any, it joins again.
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
