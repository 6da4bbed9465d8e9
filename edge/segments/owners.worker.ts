// Lets an edge request a large object's segments from their owners. These are shards of the region that sent the
// manifest, chosen by each segment's own key.

import { NODE_URL } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { nodesOf } from "../../config/rpc/nodes.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { after, now, within } from "../../config/runtime/time/timers.worker.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { edgeCounters, pushWhenQuiet } from "../observe/counters.worker.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import { SEGMENT_FAILURES } from "../tier/failures.ts";
import { toNodeInit } from "../tier/message.worker.ts";
import type { TierRequest } from "../tier/tier.ts";
import type { SegmentRequest } from "../tier/wire.ts";
import { fetchFromShard } from "../upstream/fetch-from-shard.worker.ts";
import { knownNodes } from "../upstream/known-nodes.worker.ts";
import type { EdgeSegmentPorts } from "./large-response.ts";
import { ownedKey } from "./segments.ts";

/**
 * The functions by which one request gets its segments. `waitUntil` is absent if no client sent the request, and its
 * bytes are then not counted.
 */
export function segmentPorts(
  env: Environment,
  { admitted, headers }: AdmittedRequest,
  region: RegionId,
  waitUntil: ((work: Promise<unknown>) => void) | undefined,
): EdgeSegmentPorts {
  const { key } = keyOfAdmitted(admitted, headers);
  const counters = edgeCounters(region);
  const ownerOf = (segment: SegmentRequest | undefined): number =>
    knownNodes.rings.of(admitted.config, region).owner(ownedKey(key, segment));
  return {
    now,
    after,
    async segment(request) {
      const reply = await fetchFromShard(env, { region, shard: ownerOf(request.context.segment) }, request, {
        counters,
        after,
      });
      if (reply.kind === "lost" && reply.storage) return SEGMENT_FAILURES.noStorage;
      if (reply.kind !== "response") return SEGMENT_FAILURES[reply.kind === "overloaded" ? reply.kind : "lost"];
      knownNodes.rings.learn(region, reply.response.meta?.ring);
      return reply.response;
    },
    async stored(request, indexes) {
      const { segment } = request.context;
      const byOwner = Map.groupBy(indexes, (index) => ownerOf(segment && { ...segment, index }));
      const queries = [...byOwner].map(([owner, theirs]) =>
        queryStored(nodesOf(env).shard(region, owner), request, theirs),
      );
      return new Set((await Promise.all(queries)).flat());
    },
    // Keep the request alive after its client disconnects, until the body has released its memory.
    onOpen: (served) =>
      waitUntil?.(
        served.then((share) => {
          for (const source of ["stored", "fetched"] as const)
            counters.count("meridian_body_bytes_total", { route: admitted.route.name, source }, share[source]);
          pushWhenQuiet(now(), { region, env, waitUntil });
        }),
      ),
  };
}

/** Queries a shard for the segments that it has stored; none if it does not respond. */
async function queryStored(node: Node, request: TierRequest, indexes: readonly number[]): Promise<readonly number[]> {
  const init = { ...toNodeInit({ ...request, method: "PUT" }), body: JSON.stringify(indexes) };
  try {
    return await within(after, SHARD_LIMITS.heldTimeoutMillis, async (signal) => {
      const response = await node.fetch(`${NODE_URL}/held`, { ...init, signal });
      return response.ok ? await response.json<number[]>() : [];
    });
  } catch {
    // The segments themselves are requested next, and that request reports the failure.
    return [];
  }
}
