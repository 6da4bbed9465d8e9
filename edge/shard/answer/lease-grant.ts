// The lease that a shard gives an edge with every response, for all its copies of the region's responses. It lasts as
// long as that response may be released, so purges wait for nothing else (purges/isolate-knowledge.ts). It brings the
// purges and changes that are known here, unless the edge has them. For a long lease the hub itself waits
// (control-plane/hub/receipts/long-leases.ts).

import { between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { includesChanges } from "../../../control-plane/purge/changes.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import { coversAll } from "../../../control-plane/purge/vector.ts";
import type { LeaseAsked, LeaseGrant, RequestContext } from "../../tier/wire.ts";
import { ANY_LEASE, type Knowledge } from "../purges/purge-knowledge.ts";

/** Whether a request is that of an edge which keeps copies. Shards pass a context on to shields and earlier owners. */
export const isFromEdge = (context: RequestContext): context is RequestContext & { readonly lease: LeaseAsked } =>
  context.lease !== undefined && context.tier === "shard" && context.askedAs !== "earlier-owner";

interface LeasePorts {
  readonly config: Config;
  readonly knowledge: Knowledge;
  readonly now: () => EpochMillis;
}

/** The lease for a request that arrived at `arrivedAt`. Without one of its own, the shard grants none. */
export function grantLease(
  { config, knowledge, now }: LeasePorts,
  { known }: LeaseAsked,
  arrivedAt: EpochMillis,
): LeaseGrant | undefined {
  const { vector, changes } = knowledge.isolate;
  const valid = changes && knowledge.send(undefined, ANY_LEASE);
  if (changes === undefined || valid === undefined) return undefined;
  // mutant: provisional-for-every-copy
  const isProvisional = knowledge.leaseLeftFor(ANY_LEASE) > knowledge.leaseLeft;
  // The edge counts from its request. If a fetch has taken long, less time may have passed by the edge's clock.
  // mutant: slow-answers-without-drift, with between(arrivedAt, now())
  const waited = Math.floor(between(arrivedAt, now()) * (1 - PURGE_LIMITS.driftMargin));
  return {
    provisional: isProvisional || undefined,
    validFor: millis(Math.max(0, waited + valid)),
    longFor: knowledge.longLease,
    requires: { vector, changes: { hub: changes.hub, count: changes.count } },
    purges: known !== undefined && coversAll(known.vector, vector) ? undefined : knowledge.isolate.recentUnder(config),
    changes: known !== undefined && includesChanges(known.changes, changes) ? undefined : changes,
  };
}
