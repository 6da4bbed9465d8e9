// Where a configuration sends misses, by the rules that shards follow (config/schema/shields.ts). It lists each region's
// shields in order, and leaves it to the reader to skip those that are lost. Routes that never cache have no misses.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { nearestFirst } from "../../../config/schema/origin-group.ts";
import { originPlace, regionPlace, regionsOf } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { shieldsBefore } from "../../../config/schema/shields.ts";
import type { MissPath, MissPaths } from "./miss-paths-schema.ts";

/**
 * The maximum number of miss paths (from regions through shields to an origin) that are listed. Every route's
 * `residency` may add one, and the dashboard reads all with each refresh.
 */
export const MAX_MISS_PATHS = 100;

/** Lists the shields and servers that misses go to, in the order of the routes, and all origins' locations. */
export function missPathsOf(config: Config): MissPaths {
  const distinct = new Map(
    config.routes
      .filter(({ mode }) => mode === "cache")
      .map(({ origin, residency }) => {
        const allowed = regionsOf(config).filter((region) => residency?.includes(region) ?? true);
        return [`${origin} ${allowed.join()}`, { origin, allowed }] as const;
      }),
  );
  const listed = [...distinct.values()].slice(0, MAX_MISS_PATHS);
  return {
    paths: listed.flatMap(({ origin, allowed }) => pathOf(config, origin, allowed) ?? []),
    omittedPaths: distinct.size - listed.length,
    origins: Object.entries(config.origins).map(([name, origin]) => {
      const place = originPlace(config, origin);
      return { name, place, isPlaceAssumed: place !== undefined && origin.place === undefined };
    }),
  };
}

function pathOf(config: Config, name: string, allowed: readonly RegionId[]): MissPath | undefined {
  const origin = config.origins[name];
  if (origin === undefined) return undefined;
  const balanced = Object.entries(origin.balance ?? { [name]: 1 }).flatMap(([one, weight]) => (weight > 0 ? one : []));
  const regions = allowed.map((region) => {
    const [nearest = name] = nearestFirst(name, config, regionPlace(config, region));
    const servers = nearest === name ? balanced : [nearest];
    return { region, shields: shieldsBefore(region, origin, config, allowed), servers };
  });
  return { origin: name, isRestricted: allowed.length < regionsOf(config).length, regions };
}
