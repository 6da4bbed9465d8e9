// Which responses an edge may copy: whole, fresh, small ones from the store, if they are requested repeatedly. The edge
// checks its copies against the purges that it learns of after this one (regions/edge-lease.ts), so the copy carries
// all that are known here.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import { join } from "../../../control-plane/purge/vector.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { EdgeLeases } from "../purges/edge-leases.ts";
import type { Knowledge } from "../purges/purge-knowledge.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { ShardStore } from "../store/shard-store.ts";

export interface CopyPorts {
  readonly store: ShardStore;
  readonly knowledge: Knowledge;
  readonly edges: EdgeLeases;
  readonly now: () => EpochMillis;
}

/** The response from `entry`. If the edge may copy it, it includes what the edge must know. */
export function withCopy(
  { store, knowledge, edges, now }: CopyPorts,
  { request, leaseState, key }: ShardRequest,
  entry: Entry,
  answer: TierResponse,
): TierResponse {
  if (request.context.copies !== true || leaseState.kind !== "leased" || knowledge.leaseLeft <= 0) return answer;
  const { body } = answer;
  const isWhole = body.kind === "bytes" && body.bytes === entry.body && body.bytes.byteLength <= EDGE_LIMITS.copyBytes;
  if (!isWhole || entry.uses < 2) return answer;
  const { purges } = knowledge;
  if (purges.verdict(entry.target, entry.seen) !== "alive" || !edges.permitCopy(entry.target.url, now())) return answer;
  const copy = { vary: store.varyOf(key) ?? [], terms: entry.response.terms };
  // No purge that is known here invalidates the response, so the copy may carry all of them (stamp.ts).
  return { ...answer, facts: { ...answer.facts, copy, seen: join(entry.seen, purges.vector) } };
}
