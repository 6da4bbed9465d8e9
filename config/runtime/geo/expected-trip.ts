// Estimates the round trip between a data centre and a region's Durable Objects, until it has been measured. The basis
// is the published time to create an object there (data-centres.ts). For distant regions that time grows with the
// distance like three round trips, so the estimate is a third of it. Creation is faster in near regions, so the
// estimate is never below the round trip to the nearest data centre that hosts the region's objects.

import { type Millis, millis } from "../units.ts";
import { type DataCentre, dataCentre } from "./data-centres.ts";
import { roundTrip } from "./distance.ts";
import { REGIONS, type RegionId } from "./regions.ts";

/** Where a round-trip time comes from: own measurements, the table in data-centres.ts, or the distance alone. */
export type TripSource = "measured" | "published" | "distance";

export interface Trip {
  readonly region: RegionId;
  readonly roundTrip: Millis;
  readonly source: TripSource;
}

/**
 * Creating a Durable Object in a distant region takes about this many round trips, judging by the times in
 * data-centres.ts.
 */
const TRIPS_OF_PUBLISHED_TIME = 3;

/**
 * The data centres that host each region's Durable Objects, according to the published data. `apac-ne` and `apac-se`
 * have no data, so they list the hosts of `apac` in their area.
 */
const HOSTS: Readonly<Partial<Record<RegionId, readonly string[]>>> = {
  wnam: ["SEA", "SJC", "LAX", "DEN", "DFW"],
  enam: ["EWR", "IAD", "ATL", "MIA", "ORD"],
  weur: ["LHR", "AMS", "CDG", "FRA", "MAD", "LIS", "MRS"],
  eeur: ["WAW", "VIE", "PRG", "ARN", "MXP"],
  apac: ["NRT", "KIX", "ICN", "SIN", "HKG"],
  oc: ["SYD", "MEL", "BNE", "AKL"],
  "apac-ne": ["NRT", "KIX", "ICN"],
  "apac-se": ["SIN"],
};

export function expectedTrip(from: DataCentre, region: RegionId): Trip {
  const runsIn = REGIONS[region].runsIn ?? region;
  const hosts = (HOSTS[runsIn] ?? []).flatMap((code) => dataCentre(code)?.place ?? []);
  const byDistance = Math.min(...hosts.map((place) => roundTrip(from.place, place)));
  const published = from.newObject[runsIn];
  if (published === undefined) return { region, roundTrip: millis(byDistance), source: "distance" };
  return { region, roundTrip: millis(Math.max(byDistance, published / TRIPS_OF_PUBLISHED_TIME)), source: "published" };
}

/** The region with the shortest expected round trip; the first one if the data centre is unknown. */
export function nearestRegion(regions: readonly RegionId[], from: DataCentre | undefined): RegionId {
  const away = (region: RegionId): number => (from === undefined ? 0 : expectedTrip(from, region).roundTrip);
  return regions.reduce((nearest, region) => (away(region) < away(nearest) ? region : nearest));
}
