// How many shards a region needs for its traffic. `init` and `cost` need this number before there is any traffic, and
// `status` computes it from the traffic that a region gets. A shard is bounded by its processor, and by the platform's
// connections (docs/reference/origins.md#six-connections). The size of a site is not considered: `shelfMiB` gives a
// shard more disk.

import { type Millis, millis } from "../../config/runtime/units.ts";
import { MONTH_SECONDS, type Traffic } from "./bill.ts";

/** The greatest number of shards of a region that the configuration accepts. */
export const MAX_SHARDS = 256;

/** The shards of a region without `shards`. No forecast advises fewer, because averages hide bursts of slow requests. */
export const DEFAULT_SHARDS = 4;

/** How long a miss waits for an origin of which nothing is known: an assumption. */
export const USUAL_ORIGIN_WAIT: Millis = millis(300);

/** Connections that a shard should use on average. It has four for an origin, and misses do not arrive evenly. */
export const PLANNED_CONNECTIONS = 3;

/** The hit ratio of a site of which nothing is known, in per cent. */
export const USUAL_HITS = 80;

/** The busiest hour's rate, as a multiple of the month's average: an assumption. */
const PEAK = 3;

/**
 * Requests a second that a shard should get. It has room for half as many again, even if all are for new URLs
 * (docs/internals/measurements.md#processor-time).
 */
const SHARD_PER_SECOND = 100;

const wholeShards = (shards: number): number => Math.min(MAX_SHARDS, Math.max(1, Math.ceil(shards)));

/** The fewest shards for `perSecond` requests. */
export const shardsFor = (perSecond: number): number => wholeShards(perSecond / SHARD_PER_SECOND);

/** The connections that `perSecond` misses occupy on average (Little's law). */
export const connectionsFor = (perSecond: number, waitFor: Millis): number => (perSecond * waitFor) / 1000;

/** The fewest shards for so many occupied connections. */
export const shardsForConnections = (connections: number): number => wholeShards(connections / PLANNED_CONNECTIONS);

type Month = Pick<Traffic, "requests" | "regions" | "hits">;

/** The shards of each region: enough for the shield's requests, and for the connections of the region's own misses. */
export function shardsForMonth({ requests, regions, hits }: Month): number {
  const perRegion = (PEAK * requests) / MONTH_SECONDS / regions;
  return Math.max(
    DEFAULT_SHARDS,
    shardsFor(perRegion * (1 + (regions - 1) * (1 - hits))),
    shardsForConnections(connectionsFor(perRegion * (1 - hits), USUAL_ORIGIN_WAIT)),
  );
}

/** The shards of the shield, which needs connections for the misses of all regions. */
export function shieldShardsForMonth(month: Month): number {
  const misses = ((PEAK * month.requests) / MONTH_SECONDS) * (1 - month.hits);
  return Math.max(shardsForMonth(month), shardsForConnections(connectionsFor(misses, USUAL_ORIGIN_WAIT)));
}
