// Computes how long after a purge all earlier leases have certainly expired, even in an unreachable region. The times
// assume the following of clocks:
// - Their rates differ by at most 3 %, and none is adjusted by more than 400 ms during a lease.
// - While a cache waits for a slow fetch, its clock loses less than 60 ms against the next tier's. That is 0.2 % in 30
//   seconds, and quartz clocks keep to about 0.01 %.
// - The clocks of a hub's successive machines differ by less than 5 seconds. For long leases, so do those within a data
//   centre. With a cache in front of the origin, hubs and shards differ by less than 4 seconds.
// - Only an overdue timer holds a clock back: at the timer's due time, until the next event after it or until it is
//   cleared. This is from workerd's source, because the deployed clock is not public.
//
// A clock stands still while its node computes, and a fold of purges can take longer than any margin. That prolongs no
// lease. A hub dates a purge by its last input, but every lease without the purge was requested before that input, and
// counts from its request. A shard may respond late, but the edge counts the remaining lease (`validFor`) from its own
// request, on its own clock. Only a hit in a cut-off region has no `validFor`, so it can be late by the shard's
// computing time.

import { LIMITS } from "../../../config/limits.ts";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubSetup } from "../ports.ts";

/** The time that a lease takes to expire, including a margin for clock drift. */
// mutant: no-drift-margin, with millis(LIMITS.leaseMillis)
export const LEASES_EXPIRE_AFTER = millis(LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis);

/**
 * How long after a hub's permit all long leases of `length` have expired. A shard may grant one at the very end of its
 * own lease.
 */
export function longExpireAfter(length: Millis): Millis {
  // mutant: no-margin-for-long-leases
  const margin = length * HUB_LIMITS.driftMargin;
  return millis(Math.ceil(LEASES_EXPIRE_AFTER + length + margin));
}

/** The features that let a region serve responses after its shards' leases have expired. */
export interface Outlasting extends Pick<HubSetup, "servesWhenCutOff"> {
  readonly hasLongLeases?: boolean;
}

/**
 * How long a region may keep serving after its shards' leases have expired, either while cut off or under long leases.
 * Only the longer time counts, since a shard without a lease grants no long leases.
 */
const outlastsFor = ({ servesWhenCutOff = true, hasLongLeases = false }: Outlasting): number =>
  Math.max(servesWhenCutOff ? LIMITS.cutOffServeMillis : 0, hasLongLeases ? LIMITS.edgeLeaseSeconds.max * 1_000 : 0);

/**
 * How long an unreachable region can still serve purged responses, counted from when its hub had the purge. That hub
 * may have failed before notifying its shards. So the time is a lease, plus any long lease or serving while cut off.
 */
export const heldExpireAfter = (outlasting: Outlasting): Millis =>
  millis(LEASES_EXPIRE_AFTER + outlastsFor(outlasting) * (1 + HUB_LIMITS.driftMargin));

/**
 * How long an unreachable region can still serve purged responses, counted from when a majority had the purge. It adds
 * up a hearing's validity, a lease, any long lease or serving while cut off, and a margin.
 */
export function unreachedExpireAfter(outlasting: Outlasting): Millis {
  const longest = LIMITS.hearingMillis + LIMITS.leaseMillis + outlastsFor(outlasting);
  // mutant: no-margin-for-the-hearing
  const margin = HUB_LIMITS.leaseMarginMillis + longest * HUB_LIMITS.driftMargin;
  return millis(longest + margin);
}

/** The longest that a receipt waits for an unreachable region's leases to expire. */
export const ALL_EXPIRE_AFTER = unreachedExpireAfter({ servesWhenCutOff: true });
