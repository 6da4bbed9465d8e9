// Finds the origins whose shield is an accident: they have neither `place` nor `shield`, so the first region in a fixed
// order fetches for all others. `deploy`, `doctor` and `latency` report that in the same words, and never as an error.

import { originKind, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { REGIONS } from "../../../config/runtime/geo/regions.ts";
import { shieldedOrigins } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";

/**
 * Lists the origins that lack `place` and `shield`, if several regions could be their shield. An origin that is a
 * Worker is left out, because it runs wherever it is called. `detail` continues a sentence that begins with `path`.
 */
export const missingPlaces = (config: Config, settings: PlatformSettings = {}) =>
  shieldedOrigins(config).flatMap(({ name, origin, regions: [shield] }) => {
    if (origin.place !== undefined || origin.shield !== undefined || originKind(name, settings) === "worker") return [];
    const detail =
      `is not set, so every miss goes through ${shield} (${REGIONS[shield].city}): ` +
      "if the origin is on another continent, that can add 300 ms";
    const remedy = { advice: "Give the origin the region nearest to its server, such as", lines: ['place: "weur",'] };
    return [{ path: `origins.${name}.place`, detail, remedy }];
  });
