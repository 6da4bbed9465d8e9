// What the shards of a region ask each other after their ring has changed (docs/architecture.md). A shard forwards a
// request for a key that it does not own. An owner that lacks a response asks the earlier owner before it asks the next
// tier, and a shard that helps with a hot key (../request/hot-keys.ts) asks the owner. The answer has the `seen` vector
// and the age of the stored response, so it is judged and stored like a shield's.

import type { CancelSignal } from "../../../origin/ports.ts";
import { discard } from "../../body/source.ts";
import type { OwnRing } from "../../ring/own-ring.ts";
import { ownedKey } from "../../segments/segments.ts";
import type {
  ShardReply,
  TierRequest,
  TierResponse,
  Upstream,
  UpstreamAnswer,
  UpstreamRequest,
} from "../../tier/tier.ts";
import type { ShardRequest } from "../request/shard-request.ts";

export interface OtherShards {
  readonly ring: OwnRing;
  /** Sends a request to another shard of the region. `signal` cancels it. Never rejects. */
  readonly ask: (shard: number, request: TierRequest, signal?: CancelSignal) => Promise<ShardReply>;
}

/**
 * The owner's response to a request that came to the wrong shard. Undefined if this shard has to answer itself, because
 * it is the owner or the owner is lost. It does not answer for one that is overloaded, since that would pass the load
 * on to the origin.
 */
export async function askOwner(
  { ring, ask }: OtherShards,
  { whole: request, key }: Pick<ShardRequest, "whole" | "key">,
  signal: CancelSignal | undefined,
): Promise<TierResponse | "overloaded" | undefined> {
  const owner = ring.otherOwner(key);
  if (owner === undefined) return undefined;
  const reply = await ask(owner, { ...request, context: { ...request.context, askedAs: "owner" } }, signal);
  if (reply.kind === "overloaded") return reply.kind;
  const facts = reply.kind === "answer" ? reply.answer.facts : undefined;
  return reply.kind === "answer" && facts ? { ...reply.answer, facts } : undefined;
}

/** The next tier, behind the earlier owners of keys. */
export const behindEarlierOwners =
  (others: OtherShards, upstream: Upstream): Upstream =>
  async (request) =>
    (await askEarlierOwner(others, request)) ?? upstream(request);

async function askEarlierOwner(
  { ring, ask }: OtherShards,
  request: UpstreamRequest,
): Promise<UpstreamAnswer | undefined> {
  const { method, fields, content, keyed, vector } = request;
  const { lease: _lease, has: _has, ...context } = request.context;
  const isConfirmation = fields.has("if-none-match") || fields.has("if-modified-since");
  if (context.passes || method !== "GET" || isConfirmation) return undefined;
  const key = ownedKey(keyed.key, context.segment);
  const owner = context.askedAs === "replica" ? ring.otherOwner(key) : ring.earlierOwner(key);
  if (owner === undefined) return undefined;
  const role = { askedAs: "earlier-owner", takesHead: "earlier-owner" } as const;
  const asked = { method, fields, content, context: { ...context, vector, ...role } };
  const reply = await ask(owner, asked, request.signal);
  if (reply.kind !== "answer") return undefined;
  const { answer } = reply;
  if (answer.facts !== undefined && answer.facts.answered.by !== "none") return answer;
  discard(answer.body);
  return undefined;
}
