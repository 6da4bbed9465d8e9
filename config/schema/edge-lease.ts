// Which routes have a long lease: one that outlasts the second for which every response of a shard is valid. Hubs, shards
// and edges read `edgeLeaseSeconds` through this file.

import { LIMITS } from "../limits.ts";
import { type Millis, millis } from "../runtime/units.ts";

/** A route with defaults, or as it was written. */
interface Leasing {
  readonly edgeLeaseSeconds?: number | undefined;
}

/** A route's long lease; undefined if it has the usual one. */
export function longLeaseOf({ edgeLeaseSeconds = 0 }: Leasing): Millis | undefined {
  const { min, max } = LIMITS.edgeLeaseSeconds;
  return edgeLeaseSeconds > min ? millis(Math.min(edgeLeaseSeconds, max) * 1_000) : undefined;
}

/**
 * The length that hubs permit, and so wait for; undefined if no route has a long lease. It is the longest lease and
 * the difference of clocks, which an isolate deducts from another one's lease. The limit for a lease covers both.
 */
export function permittedLeaseOf(routes: readonly Leasing[]): Millis | undefined {
  const longest = Math.max(0, ...routes.map((route) => longLeaseOf(route) ?? 0));
  if (longest === 0) return undefined;
  return millis(Math.min(longest + LIMITS.dataCentreSkewMillis, LIMITS.edgeLeaseSeconds.max * 1_000));
}
