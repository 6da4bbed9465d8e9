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
  const { least, most } = LIMITS.edgeLeaseSeconds;
  return edgeLeaseSeconds > least ? millis(Math.min(edgeLeaseSeconds, most) * 1_000) : undefined;
}

/** The longest lease of these routes; undefined if none has a long one. */
export const longestLeaseOf = (routes: readonly Leasing[]): Millis | undefined =>
  longLeaseOf({ edgeLeaseSeconds: Math.max(0, ...routes.map(({ edgeLeaseSeconds = 0 }) => edgeLeaseSeconds)) });
