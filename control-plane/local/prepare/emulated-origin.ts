// Where the local run puts an origin: at its `place`, or else at its shield. The links to the origin, the way to it
// without the CDN and the note of `meridian latency` all follow this. An origin without any place would be next door to
// every visitor, and no CDN could be faster than that.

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
