// The lease that a shard sends to an edge with every response: permission to serve all the edge's copies from this
// region. The lease expires together with that response, so it adds no delay to purges (purges/isolate-purge-state.ts).
// The grant includes the purges and changes that the edge lacks. Long leases are tracked by the hub
// (control-plane/hub/leases/long-leases.ts).

import { between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import { includesChanges } from "../../../control-plane/purge/changes.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import { coversAll } from "../../../control-plane/purge/vector.ts";
import type { LeaseGrant, LeaseRequest, RequestContext } from "../../tier/wire.ts";
import { ANY_LEASE } from "../purges/purge-state.ts";
import type { SegmentPorts } from "../segments/wanted-segment.ts";

/**
 * Whether a request comes directly from an edge that stores copies, and was not forwarded to a shield or an earlier
 * owner.
 */
export const isFromEdge = (context: RequestContext): context is RequestContext & { readonly lease: LeaseRequest } =>
  context.lease !== undefined && context.tier === "shard" && context.askedAs !== "earlier-owner";

type LeasePorts = Pick<SegmentPorts, "config" | "purgeState" | "now">;

/** The edge's lease for a request that arrived at `arrivedAt`. A shard that has no lease itself grants none. */
export function grantLease(
  { config, purgeState, now }: LeasePorts,
  { known }: LeaseRequest,
  arrivedAt: EpochMillis,
): LeaseGrant | undefined {
  const { vector, changes } = purgeState.isolate;
  const valid = changes && purgeState.send(undefined, ANY_LEASE);
  if (changes === undefined || valid === undefined) return undefined;
  // mutant: provisional-for-every-copy
  const isProvisional = purgeState.leaseLeftFor(ANY_LEASE) > purgeState.leaseLeft;
  // The edge counts the lease from when it sent its request. So add the time spent here, less a margin for clock drift.
  // mutant: slow-responses-without-drift, with between(arrivedAt, now())
  const waited = Math.floor(between(arrivedAt, now()) * (1 - PURGE_LIMITS.driftMargin));
  return {
    provisional: isProvisional || undefined,
    validFor: millis(Math.max(0, waited + valid)),
    longFor: purgeState.longLease,
    requires: { vector, changes: { hub: changes.hub, count: changes.count } },
    purges: known !== undefined && coversAll(known.vector, vector) ? undefined : purgeState.isolate.recentUnder(config),
    changes: known !== undefined && includesChanges(known.changes, changes) ? undefined : changes,
  };
}
