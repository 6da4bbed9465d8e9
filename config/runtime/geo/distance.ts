// Distances between places, in kilometres and in round-trip time: for the local launcher's delays, and for choosing a
// region before anything has been measured. The model: light in fibre covers 200 km per millisecond, cables are
// PATH_FACTOR times as long as the great circle, and equipment at both ends adds a constant. The result is symmetric
// and never zero; congestion and real cable routes are ignored.

import { type Kilometres, kilometres, type Millis, millis } from "../units.ts";
import type { Coordinates } from "./regions.ts";

/** Mean radius of the earth (IUGG), in kilometres. */
const EARTH_RADIUS = 6371.0088;

/** How far light travels in glass fibre in a millisecond (refractive index about 1.5), in kilometres. */
export const FIBRE_KILOMETRES_PER_MILLI = 200;

/** How much longer cables are than the great circle: routes follow coasts, railways and landing points. */
export const PATH_FACTOR = 1.5;

/** The constant part of every round trip: the last mile and the equipment at both ends. */
export const BASE_ROUND_TRIP: Millis = millis(1);

const radians = (degrees: number): number => (degrees * Math.PI) / 180;

/** The great-circle distance between two points, by the haversine formula; 0 to 20,015 km. */
export function greatCircle(a: Coordinates, b: Coordinates): Kilometres {
  const latitudes = Math.sin(radians(b.latitude - a.latitude) / 2) ** 2;
  const longitudes = Math.sin(radians(b.longitude - a.longitude) / 2) ** 2;
  const haversine = latitudes + Math.cos(radians(a.latitude)) * Math.cos(radians(b.latitude)) * longitudes;
  // For opposite points, rounding can make the value slightly greater than 1, where the arc sine is undefined.
  return kilometres(2 * EARTH_RADIUS * Math.asin(Math.min(1, Math.sqrt(haversine))));
}

/** A place as a point on the unit sphere. Closer points have a greater scalar product. */
export function onUnitSphere({ latitude, longitude }: Coordinates): readonly [x: number, y: number, z: number] {
  const radius = Math.cos(radians(latitude));
  return [radius * Math.cos(radians(longitude)), radius * Math.sin(radians(longitude)), Math.sin(radians(latitude))];
}

/** The round-trip time between two places by the model in this file's header; at least `BASE_ROUND_TRIP`. */
export function roundTrip(a: Coordinates, b: Coordinates): Millis {
  return millis(BASE_ROUND_TRIP + (2 * greatCircle(a, b) * PATH_FACTOR) / FIBRE_KILOMETRES_PER_MILLI);
}
