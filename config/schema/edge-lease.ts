// Which routes have a long lease, that is, an `edgeLeaseSeconds` above the default of 1. Hubs, shards and edges read
// that setting through this file.

import { LIMITS } from "../limits.ts";
import { type Millis, millis } from "../runtime/units.ts";

interface Leasing {
  readonly edgeLeaseSeconds?: number | undefined;
}

/** The duration of a route's long lease; undefined if the route has the usual lease. */
export function longLeaseOf({ edgeLeaseSeconds = 0 }: Leasing): Millis | undefined {
  const { min, max } = LIMITS.edgeLeaseSeconds;
  return edgeLeaseSeconds > min ? millis(Math.min(edgeLeaseSeconds, max) * 1_000) : undefined;
}

/**
 * The longest edge lease that hubs permit, which purges must wait out; undefined if no route has a long lease. This is
 * the routes' longest lease plus `dataCentreSkewMillis`, up to the maximum of `edgeLeaseSeconds`. The skew is added
 * because an isolate deducts it when using another isolate's lease.
 */
export function permittedLeaseOf(routes: readonly Leasing[]): Millis | undefined {
  const longest = Math.max(0, ...routes.map((route) => longLeaseOf(route) ?? 0));
  if (longest === 0) return undefined;
  return millis(Math.min(longest + LIMITS.dataCentreSkewMillis, LIMITS.edgeLeaseSeconds.max * 1_000));
}
