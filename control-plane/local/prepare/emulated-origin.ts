// Decides where the local run locates an origin: at its `place`, or else at its shield. The emulated distances to it,
// with or without the CDN, and the note of `meridian latency` use this location. Without one, an origin would be next
// door to every visitor, and no CDN could be faster.

import type { Coordinates, RegionId } from "../../../config/runtime/geo/regions.ts";
import { configuredShields, regionPlace, regionsOf } from "../../../config/schema/places.ts";
import type { Config, Origin } from "../../../config/schema/schema.ts";

export interface EmulatedOrigin {
  readonly place: Coordinates;
  /** The region in which the origin is assumed to be, if it has no `place`. */
  readonly assumedIn?: RegionId;
}

/** An origin's place in a run. Without `place` and `shield`, the shield is the first region (config/schema/shields.ts). */
export function emulatedOrigin(config: Pick<Config, "regions">, origin: Origin): EmulatedOrigin {
  const { place } = origin;
  if (place !== undefined) return { place: typeof place === "string" ? regionPlace(config, place) : place };
  const [assumedIn = "enam"] = [...configuredShields(origin), ...regionsOf(config)];
  return { place: regionPlace(config, assumedIn), assumedIn };
}
