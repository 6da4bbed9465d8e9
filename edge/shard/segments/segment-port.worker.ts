// Requests to the owners of segments: shards of the same region, chosen by each segment's own key. If the owner is this
// shard, it is called directly. A segment split from a whole body is sent to its owner in one message; if the message
// is lost, the segment is fetched again.

import { NODE_URL } from "../../../config/node/ask-node.worker.ts";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { nodesOf } from "../../../config/node/nodes.worker.ts";
import type { Node } from "../../../config/node/ports.worker.ts";
import { now, within } from "../../../config/node/timers.worker.ts";
import type { After } from "../../../config/timers.ts";
import type { RegionId } from "../../../config/world/regions.ts";
import { flightMemory, type Hold } from "../../body/flight-memory.ts";
import type { OwnRing } from "../../ring/own-ring.ts";
import { ownedKey } from "../../segments/segments.ts";
import { shardTally } from "../../tally.worker.ts";
import { askShard } from "../../tier/ask-shard.worker.ts";
import { readTierRequest, toNodeInit } from "../../tier/message.worker.ts";
import type { KeyedRequest, TierRequest } from "../../tier/tier.ts";
import { FACTS_FIELD, type ResponseFacts } from "../../tier/wire.ts";
import type { ShardVersions } from "../../version/shard-versions.ts";
import { SEGMENT_FAILURES } from "../answer/failures.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { ShardCore } from "../shard.ts";
import type { LargePorts } from "./passing-bodies.ts";

interface SegmentSender {
  readonly region: RegionId;
  readonly ring: OwnRing;
  readonly shard: number;
  readonly after: After;
}

/** The ports of one shard; `self` is that shard. */
export function segmentPorts(
  env: Environment,
  { region, ring, shard, after }: SegmentSender,
  self: () => ShardCore,
): Pick<LargePorts, "segment" | "storeSegment" | "stored"> {
  const ownerOf = ({ context, keyed }: KeyedRequest): number =>
    ring.current.owner(ownedKey(keyed.key, context.segment));
  const nodeOf = (owner: number): Node => nodesOf(env).shard(region, owner);
  return {
    async segment(request) {
      const owner = ownerOf(request);
      const requestAt = now();
      if (owner === shard) {
        const answer = await self().handle(request);
        if (!("status" in answer)) return SEGMENT_FAILURES.lost;
        return { kind: "answer", ...answer, requestAt, responseAt: now(), timings: answer.facts.timings };
      }
      const reply = await askShard(env, { region, shard: owner }, request, { tally: shardTally(region), after });
      return reply.kind === "answer"
        ? reply.answer
        : SEGMENT_FAILURES[reply.kind === "overloaded" ? reply.kind : "lost"];
    },
    async stored(request, indexes) {
      const { segment } = request.context;
      if (segment === undefined) return new Set();
      const byOwner = Map.groupBy(indexes, (index) =>
        ownerOf({ ...request, context: { ...request.context, segment: { ...segment, index } } }),
      );
      const answers = await Promise.all(
        [...byOwner].map(([owner, theirs]) =>
          owner === shard
            ? self().segments.storedAmong(request, theirs)
            : askStored(nodeOf(owner), request, theirs, after),
        ),
      );
      return new Set(answers.flat());
    },
    async storeSegment(request, facts, bytes) {
      const owner = ownerOf(request);
      if (owner === shard) return self().segments.store(request, facts, bytes);
      const init = toNodeInit({ ...request, method: "PUT" });
      const headers = new Headers(init.headers);
      headers.set(FACTS_FIELD, JSON.stringify(facts));
      try {
        const answer = await nodeOf(owner).fetch(`${NODE_URL}/segment`, { ...init, headers, body: bytes });
        await answer.body?.cancel();
      } catch {
        // A segment that is not stored is fetched again by its next reader.
      }
    },
  };
}

/** Asks another shard which segments it has stored; none if it does not answer. */
async function askStored(
  node: Node,
  request: TierRequest,
  indexes: readonly number[],
  after: After,
): Promise<readonly number[]> {
  const init = { ...toNodeInit({ ...request, method: "PUT" }), body: JSON.stringify(indexes) };
  try {
    return await within(after, SHARD_LIMITS.heldTimeoutMillis, async (signal) => {
      const answer = await node.fetch(`${NODE_URL}/held`, { ...init, signal });
      return answer.ok ? await answer.json<number[]>() : [];
    });
  } catch {
    // The segments themselves are requested next, and that request reports the failure.
    return [];
  }
}

type CoreVersions = Pick<ShardVersions<{ readonly core: ShardCore }>, "for">;

/** Answers which segments this shard has stored. */
export async function answerStored(request: Request, versions: CoreVersions): Promise<Response> {
  const asked = await readTierRequest(request);
  if (asked === undefined) return new Response("no request context\n", { status: 400 });
  const found = await versions.for(asked);
  return Response.json(found?.parts.core.segments.storedAmong(asked, await request.json<number[]>()) ?? []);
}

/** Stores a segment that another shard sends, unless there is no memory for it. */
export async function takeSegment(request: Request, versions: CoreVersions, hold: Hold): Promise<Response> {
  const asked = await readTierRequest(request);
  const facts = request.headers.get(FACTS_FIELD);
  if (asked?.context.segment === undefined || facts === null) return new Response("no segment\n", { status: 400 });
  const { size } = asked.context.segment;
  if (flightMemory.isFull) return new Response("no memory for a segment\n", { status: 503 });
  hold(size);
  try {
    const bytes = new Uint8Array(await request.arrayBuffer());
    (await versions.for(asked))?.parts.core.segments.store(asked, JSON.parse(facts) as ResponseFacts, bytes);
  } finally {
    hold(-size);
  }
  return new Response(null, { status: 204 });
}
