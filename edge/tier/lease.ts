// A lease as its holder sees it, at a shard or an edge. It counts from before the request for it, on the holder's own
// clock. A clock that was set back cannot tell how much of it has passed, so the lease is void before its beginning
// (docs/reference/consistency.md).

import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";

export interface Lease {
  readonly from: EpochMillis;
  readonly until: EpochMillis;
}

/** How long a lease still lasts. Returns 0 without a lease, or if the clock was set back to before the lease began. */
export const timeLeft = (lease: Lease | undefined, now: EpochMillis): Millis =>
  millis(lease === undefined || now < lease.from ? 0 : Math.max(0, lease.until - now));
