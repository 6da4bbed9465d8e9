// Which responses a region may not store, by the routes of a configuration. A request may still name an earlier version
// of the configuration, so a shard checks residency itself (edge/shard/shard-versions.ts).

import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import { readingRoutes } from "../request/cache-key.ts";

/** Whether a region may see the responses of a normalised URL, whichever routes' conditions the request meets. */
export const mayHold = ({ routes }: Pick<Config, "routes">, region: RegionId, url: string): boolean =>
  [...readingRoutes(routes, url)].every((route) => route?.residency?.includes(region) !== false);

/**
 * A name for the rules that keep responses out of a region; "" if there are none. Later routes than the last that does
 * so cannot change it.
 */
export function exclusionsOf({ routes }: Pick<Config, "routes">, region: RegionId): string {
  const isOpen = ({ residency }: Config["routes"][number]): boolean => residency?.includes(region) !== false;
  const last = routes.findLastIndex((route) => !isOpen(route));
  return last < 0 ? "" : JSON.stringify(routes.slice(0, last + 1).map((route) => [route.match, isOpen(route)]));
}
