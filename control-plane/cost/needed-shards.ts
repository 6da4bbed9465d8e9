// How many shards a region needs for its traffic. `init` and `cost` need this number before there is any traffic, and
// `status` computes it from the traffic that a region gets. A shard is bounded by its processor, and by the platform's
// connections (docs/reference/origins.md#six-connections). The size of a site is not considered: `shelfMiB` gives a
// shard more disk.

import { type Millis, millis } from "../../config/runtime/units.ts";
import { MONTH_SECONDS, type Traffic } from "./bill.ts";

/** The greatest number of shards of a region that the configuration accepts. */
export const MAX_SHARDS = 256;

/** The default of a region's `shards`. No estimate advises fewer, because averages hide bursts of slow requests. */
export const DEFAULT_SHARDS = 4;

/** How long a miss is assumed to wait for the origin, if nothing was measured. */
export const USUAL_ORIGIN_WAIT: Millis = millis(300);

/** How many connections a shard should use on average. It may open four to an origin, but misses arrive in bursts. */
export const PLANNED_CONNECTIONS = 3;

/** The hit ratio that is assumed if a site's own is unknown, in per cent. */
export const USUAL_HITS = 80;

/** The busiest hour's rate, as a multiple of the month's average: an assumption. */
const PEAK = 3;

/**
 * The requests a second that are planned for one shard. A shard can handle 50 % more, even if all are for new URLs
 * (docs/internals/measurements.md#processor-time).
 */
const SHARD_PER_SECOND = 100;

const wholeShards = (shards: number): number => Math.min(MAX_SHARDS, Math.max(1, Math.ceil(shards)));

/** How many shards `perSecond` requests need. */
export const shardsFor = (perSecond: number): number => wholeShards(perSecond / SHARD_PER_SECOND);

/** The connections that `perSecond` misses occupy on average (Little's law). */
export const connectionsFor = (perSecond: number, waitFor: Millis): number => (perSecond * waitFor) / 1000;

/** How many shards this many concurrent connections need. */
export const shardsForConnections = (connections: number): number => wholeShards(connections / PLANNED_CONNECTIONS);

type Month = Pick<Traffic, "requests" | "regions" | "hits">;

/**
 * How many shards each region needs in a month's busiest hour. That is enough for the requests that a shield region
 * gets, and for the connections that a region's own misses occupy.
 */
export function shardsForMonth({ requests, regions, hits }: Month): number {
  const perRegion = (PEAK * requests) / MONTH_SECONDS / regions;
  return Math.max(
    DEFAULT_SHARDS,
    shardsFor(perRegion * (1 + (regions - 1) * (1 - hits))),
    shardsForConnections(connectionsFor(perRegion * (1 - hits), USUAL_ORIGIN_WAIT)),
  );
}

/** How many shards the shield region needs. It must have connections for the misses of all regions. */
export function shieldShardsForMonth(month: Month): number {
  const misses = ((PEAK * month.requests) / MONTH_SECONDS) * (1 - month.hits);
  return Math.max(shardsForMonth(month), shardsForConnections(connectionsFor(misses, USUAL_ORIGIN_WAIT)));
}
