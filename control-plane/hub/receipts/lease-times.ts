// How long after it stored a purge a hub is certain that no earlier lease remains, and how long for an unreachable
// region.

import { LIMITS } from "../../../config/limits.ts";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPlace } from "../ports.ts";

/** How long after a region's hub stored a purge every earlier lease there has expired. */
// mutant: no-drift-margin, with millis(LIMITS.leaseMillis)
export const LEASES_EXPIRE_AFTER = millis(LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis);

/**
 * How long after its hub had a purge an unreachable region can still release responses that the purge invalidates: its
 * last lease without the purge, and the time for which routes may serve while cut off, if some may. Its hub may have
 * been lost before it could send the purge to its shards.
 */
export const heldExpireAfter = ({ servesWhenCutOff = true }: Pick<HubPlace, "servesWhenCutOff">): Millis =>
  millis(LEASES_EXPIRE_AFTER + (servesWhenCutOff ? LIMITS.cutOffServeMillis * (1 + HUB_LIMITS.driftMargin) : 0));

/**
 * How long after a majority had a purge an unreachable region can still release responses that the purge invalidates:
 * its hub's hearing, a lease, the time for which routes may serve while cut off, if some may, and a margin.
 */
export function unreachedExpireAfter({ servesWhenCutOff = true }: Pick<HubPlace, "servesWhenCutOff">): Millis {
  const longest = LIMITS.hearingMillis + LIMITS.leaseMillis + (servesWhenCutOff ? LIMITS.cutOffServeMillis : 0);
  // mutant: no-margin-for-the-hearing
  const margin = HUB_LIMITS.leaseMarginMillis + longest * HUB_LIMITS.driftMargin;
  return millis(longest + margin);
}

/** No later instant matters for receipts. */
export const ALL_EXPIRE_AFTER = unreachedExpireAfter({ servesWhenCutOff: true });
