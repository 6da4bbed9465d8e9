// Finds servers that take a route's requests out of its `residency`, which restricts only the caches. A backup is
// easily overlooked until an outage. If the origin itself is outside, requests are meant to leave. A server needs a
// `place` to be checked.

import { roundTrip } from "../../runtime/geo/distance.ts";
import { type Coordinates, REGION_IDS, type RegionId } from "../../runtime/geo/regions.ts";
import { originGroup } from "../origin-group.ts";
import { regionPlace } from "../places.ts";
import type { Report } from "../rules.ts";
import type { Config } from "../schema.ts";

/** Reports each route whose origin has a backup, or shares its load with a server, outside the route's residency. */
export function checkResidency(config: Config, report: Report): void {
  for (const [index, { origin, residency }] of config.routes.entries()) {
    if (residency === undefined) continue;
    const isOutside = (name: string): boolean => {
      const place = config.origins[name]?.place;
      return (
        place !== undefined && !residency.includes(typeof place === "string" ? place : nearestRegion(config, place))
      );
    };
    const outside = originGroup(origin, config).filter(isOutside);
    if (outside.length === 0 || isOutside(origin)) continue;
    const problem = `requests can leave it, because "${outside.join('" and "')}" can serve in place of "${origin}"`;
    const remedy = `give this route an origin whose backups and balance stay in ${residency.join(" or ")}`;
    report(`${problem}: ${remedy}`, "routes", index, "residency");
  }
}

function nearestRegion(config: Config, place: Coordinates): RegionId {
  const trip = (region: RegionId): number => roundTrip(place, regionPlace(config, region));
  return REGION_IDS.reduce((best, region) => (trip(region) < trip(best) ? region : best));
}
