// How long after it stored a purge a hub is certain that no earlier lease remains, and how long for an unreachable
// region. These times assume the following of clocks:
// - They run at the same rate, to 3 %, and none is set by more than 400 ms within a lease.
// - While a cache waits for a slow fetch, its clock loses less than 60 ms against the next tier's. That is 0.2 % in 30
//   seconds, and quartz clocks keep to about 0.01 %.
// - Those of a hub's successive machines differ by less than 5 seconds. So do those of a data centre, for long leases.
//   With a cache in front of the origin, those of hubs and shards differ by less than 4.
// - Only an overdue timer holds one back: at its due time, until the next event after it or until it is cleared. This is
//   from workerd's source, because the deployed clock is not public.
//
// A clock stands still while its node computes, and a fold of purges can take longer than any margin. That prolongs no
// lease. A hub dates the purge by its last input, but every lease without the purge was requested before that input, and
// counts from its request. A shard may send late, but the edge counts `validFor` from its own request, on its own clock.
// Only a hit that is served while cut off has no `validFor`. It can leave as much later as its shard has computed.

import { LIMITS } from "../../../config/limits.ts";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubSetup } from "../ports.ts";

/** How long after a region's hub stored a purge every earlier lease there has expired. */
// mutant: no-drift-margin, with millis(LIMITS.leaseMillis)
export const LEASES_EXPIRE_AFTER = millis(LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis);

/** How long after a hub permitted leases of `length` the last has expired: a shard grants it at the end of its own. */
export function longExpireAfter(length: Millis): Millis {
  // mutant: no-margin-for-long-leases
  const margin = length * HUB_LIMITS.driftMargin;
  return millis(Math.ceil(LEASES_EXPIRE_AFTER + length + margin));
}

/** What may outlast a shard's lease in a region. */
export interface Outlasting extends Pick<HubSetup, "servesWhenCutOff"> {
  readonly hasLongLeases?: boolean;
}

/** For how long it may. The two do not add up: a shard without a lease grants none. */
const outlastsFor = ({ servesWhenCutOff = true, hasLongLeases = false }: Outlasting): number =>
  Math.max(servesWhenCutOff ? LIMITS.cutOffServeMillis : 0, hasLongLeases ? LIMITS.edgeLeaseSeconds.max * 1_000 : 0);

/**
 * How long after its hub had a purge an unreachable region can still release responses that the purge invalidates: its
 * last lease without the purge, and what may outlast that. Its hub may have been lost before it could send the purge to
 * its shards.
 */
export const heldExpireAfter = (outlasting: Outlasting): Millis =>
  millis(LEASES_EXPIRE_AFTER + outlastsFor(outlasting) * (1 + HUB_LIMITS.driftMargin));

/**
 * How long after a majority had a purge an unreachable region can still release responses that the purge invalidates:
 * its hub's hearing, a lease, what may outlast that, and a margin.
 */
export function unreachedExpireAfter(outlasting: Outlasting): Millis {
  const longest = LIMITS.hearingMillis + LIMITS.leaseMillis + outlastsFor(outlasting);
  // mutant: no-margin-for-the-hearing
  const margin = HUB_LIMITS.leaseMarginMillis + longest * HUB_LIMITS.driftMargin;
  return millis(longest + margin);
}

/** No later instant matters for receipts. */
export const ALL_EXPIRE_AFTER = unreachedExpireAfter({ servesWhenCutOff: true });
