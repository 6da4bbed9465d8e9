// Geo-routing with failover. A *region* is a part of the world with its own cache, such as weur (western Europe). The
// *edge* is the Worker that took the client's connection. This file lists the regions that the edge tries, best first.
//
// Regions outside the route's `residency` (data residency) are left out. So are those that an operator has drained,
// unless the route has no other. The rest are sorted by:
//
//   1. Health. Regions that failed recently come last. They stay listed, because all may be wrongly thought unhealthy.
//   2. The route's `prefer` setting: first the regions that it names for the client's country, then for the continent.
//   3. Round-trip time from the client's data centre. That is an estimate until the edge has timed enough responses
//      (round-trips.ts). The local run estimates it from distance. Among almost equal estimates, the region that lies
//      towards the origin's shield comes first, because a miss travels on to there (towards-shield.ts).
//
// The same input gives the same list, without duplicates. edge/regions/known-regions.ts supplies that input, and
// call-in-order.ts describes how the regions are tried.

import { preferenceOf } from "../../config/runtime/geo/continents.ts";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import type { Trip } from "../../config/runtime/geo/expected-trip.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { regionPlace, regionsOf } from "../../config/schema/places.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import type { Place } from "./geo/place.ts";
import { towardsShield } from "./towards-shield.ts";

export type ChoiceReason = "preferred" | "nearest" | "fallback-unhealthy";

export interface RegionChoice extends Trip {
  readonly reason: ChoiceReason;
}

export interface ChoiceInput {
  readonly place: Place;
  readonly route: Pick<Route, "residency" | "prefer">;
  readonly config: Pick<Config, "regions">;
  /** The route's first shield. */
  readonly shield?: RegionId | undefined;
  /** Regions that an operator has taken out of service. */
  readonly drained: ReadonlySet<RegionId>;
  /** Regions that failed recently (region-health.ts). */
  readonly unhealthy: ReadonlySet<RegionId>;
  /**
   * The round trips from the client's data centre to each configured region, best first. By default they follow from
   * the distances.
   */
  readonly trips?: readonly Trip[] | undefined;
}

/** The regions to try, best first. */
export function chooseRegion(input: ChoiceInput): RegionChoice[] {
  const { place, route, drained, unhealthy, trips = tripsByDistance(input) } = input;
  const preferred = preferredRegions(route, place);
  const allowed = trips.filter(({ region }) => route.residency?.includes(region) !== false);
  const undrained = allowed.filter(({ region }) => !drained.has(region));
  const choices = (undrained.length > 0 ? undrained : allowed).map(({ region, roundTrip, source }): RegionChoice => {
    const reason = unhealthy.has(region) ? "fallback-unhealthy" : preferred.includes(region) ? "preferred" : "nearest";
    return { region, roundTrip, source, reason };
  });
  if (preferred.length === 0 && unhealthy.size === 0) return choices;
  const rankOf = (region: RegionId): number =>
    preferred.includes(region) ? preferred.indexOf(region) : preferred.length;
  const isLast = (region: RegionId): number => (unhealthy.has(region) ? 1 : 0);
  // The sort is stable, so equal regions keep the order of the trips.
  return choices.sort((a, b) => isLast(a.region) - isLast(b.region) || rankOf(a.region) - rankOf(b.region));
}

/** Round trips estimated from the distances, best first; equal ones in the fixed order of regions. */
function tripsByDistance({ place, config, shield }: ChoiceInput): readonly Trip[] {
  const trips = regionsOf(config).map((region): Trip => {
    const away = roundTrip(place.coordinates, regionPlace(config, region));
    return { region, roundTrip: away, source: "distance" };
  });
  return towardsShield(trips, shield, (region) => regionPlace(config, region));
}

/** The regions that the route prefers for this place: the list of the country, then that of the continent. */
function preferredRegions(route: ChoiceInput["route"], place: Place): readonly RegionId[] {
  const byCountry: RegionId[] = [];
  const byContinent: RegionId[] = [];
  for (const [key, regions] of Object.entries(route.prefer)) {
    const preference = preferenceOf(key);
    if (preference.kind === "country" && preference.country === place.country) byCountry.push(...regions);
    if (preference.kind === "continent" && preference.continent === place.continent) byContinent.push(...regions);
  }
  return [...byCountry, ...byContinent];
}
