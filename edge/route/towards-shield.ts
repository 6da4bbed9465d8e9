// The order of regions before anything has been measured: nearest first, but among almost equally near ones, the one on
// the way to the shield. From Mumbai, Tokyo and Amsterdam are equally far, and a miss that goes to Virginia through Tokyo
// is a detour. No region precedes one that is more than `ALMOST_AS_NEAR_MILLIS` nearer, so that bound also holds for
// what residency, drains and failures leave of the list. Only estimates count, so all isolates agree on the order.

import { roundTrip } from "../../config/runtime/geo/distance.ts";
import type { Trip } from "../../config/runtime/geo/expected-trip.ts";
import type { Coordinates, RegionId } from "../../config/runtime/geo/regions.ts";

/**
 * A region on the way to the shield may be preferred to the nearest region, if its round trip is at most this much
 * longer.
 */
export const ALMOST_AS_NEAR_MILLIS = 10;

/** The trips, best first; equal ones in their given order. `placeOf`: where a region's shards run. */
export function towardsShield(
  trips: readonly Trip[],
  shield: RegionId | undefined,
  placeOf: (region: RegionId) => Coordinates,
): Trip[] {
  const left = trips.toSorted((a, b) => a.roundTrip - b.roundTrip);
  if (shield === undefined) return left;
  const onward = (region: RegionId): number => (region === shield ? 0 : roundTrip(placeOf(region), placeOf(shield)));
  // The time of one hit plus one miss. So a farther region wins only if a miss gains more than a hit loses.
  const cost = (trip: Trip): number => 2 * trip.roundTrip + onward(trip.region);
  const ordered: Trip[] = [];
  for (let [nearest] = left; nearest !== undefined; [nearest] = left) {
    const max = nearest.roundTrip + ALMOST_AS_NEAR_MILLIS;
    const best = left.reduce((best, trip) => (trip.roundTrip <= max && cost(trip) < cost(best) ? trip : best));
    ordered.push(...left.splice(left.indexOf(best), 1));
  }
  return ordered;
}
