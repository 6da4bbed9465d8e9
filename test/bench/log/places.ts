// The places of a replay, by the names of data centres (FRA) and regions (weur), and the round trips between them.
// The distances are those of the emulated platform, so that Meridian and the models it is compared with have the same.

import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import {
  type Coordinates,
  isRegionId,
  REGION_IDS,
  REGIONS,
  type RegionId,
} from "../../../config/runtime/geo/regions.ts";

/** A data centre's or a region's name in its usual case; undefined if there is no such place. */
export function placeNamed(text: string): string | undefined {
  return isRegionId(text.toLowerCase()) ? text.toLowerCase() : dataCentre(text.toUpperCase())?.code;
}

/** Where a data centre or a region is. Throws for any other name. */
export function coordinatesOf(name: string): Coordinates {
  const place = isRegionId(name) ? REGIONS[name].place : dataCentre(name)?.place;
  if (place === undefined) throw new Error(`there is no place ${name}`);
  return place;
}

/** The milliseconds of a round trip. The number is even, because virtual time has whole milliseconds for each way. */
export const tripBetween = (from: string, to: string): number =>
  2 * Math.ceil(roundTrip(coordinatesOf(from), coordinatesOf(to)) / 2);

/** The nearest of some regions. Among all, it is the one that `place` should name for an origin there. */
export const regionNearest = (name: string, among: readonly RegionId[] = REGION_IDS): RegionId =>
  among.reduce((nearest, id) => (tripBetween(name, id) < tripBetween(name, nearest) ? id : nearest));
