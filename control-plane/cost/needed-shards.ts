// How many shards a region needs for its traffic. `init` and `cost` need this number before there is any traffic, and
// `status` computes it from the traffic that a region gets. A shard is bounded by its processor. The size
// of a site is not considered: `shelfMiB` gives a shard more disk.

import { MONTH_SECONDS, type Traffic } from "./bill.ts";

/** The greatest number of shards of a region that the configuration accepts. */
export const MAX_SHARDS = 256;

/** The default of a region's `shards`. No estimate advises fewer, because averages hide bursts. */
export const DEFAULT_SHARDS = 4;

/** The hit ratio that is assumed if a site's own is unknown, in per cent. */
export const USUAL_HITS = 80;

/** The busiest hour's rate, as a multiple of the month's average: an assumption. */
const PEAK = 3;

/**
 * The requests a second that are planned for one shard. A shard can handle 50 % more, even if all are for new URLs
 * (docs/internals/measurements.md#processor-time).
 */
const SHARD_PER_SECOND = 100;

/** How many shards `perSecond` requests need. */
export const shardsFor = (perSecond: number): number =>
  Math.min(MAX_SHARDS, Math.max(1, Math.ceil(perSecond / SHARD_PER_SECOND)));

/** How many shards each region needs in a month's busiest hour. That is enough for a shield region's requests. */
export function shardsForMonth({ requests, regions, hits }: Pick<Traffic, "requests" | "regions" | "hits">): number {
  const perRegion = (PEAK * requests) / MONTH_SECONDS / regions;
  return Math.max(DEFAULT_SHARDS, shardsFor(perRegion * (1 + (regions - 1) * (1 - hits))));
}
