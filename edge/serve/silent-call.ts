// The call to a region that an edge has left because it was silent. The region may only be slow, and may have forwarded
// the request (upstream/only-once.ts). Only a response that is the client's own is taken from it. A shared one has
// outlived its lease by then. Invariant: the body of a late answer is either taken or cancelled.

import type { RegionId } from "../../config/runtime/world/regions.ts";
import { discard } from "../body/source.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import { type Content, type Referral, replyOf } from "../tier/reply.ts";
import type { CallResult, UpstreamAnswer } from "../tier/tier.ts";
import { isHeldBack } from "../upstream/only-once.ts";

/** Learns from a shard's answer, and decodes it. */
type Take = (answer: UpstreamAnswer) => Promise<CallResult<Content | Referral>>;

/** Whether another region's reply answers the client without a further request to the origin. */
export const isFromCache = (reply: RegionsReply): boolean =>
  (reply.kind === "response" || reply.kind === "manifest") && reply.answer.facts?.answered.by !== "none";

/** One such call. Its owner calls either `ownReply` or `drop`. */
export class SilentCall {
  readonly #region: RegionId;
  readonly #reply: Promise<CallResult<UpstreamAnswer>>;
  readonly #take: Take;

  constructor(region: RegionId, reply: Promise<CallResult<UpstreamAnswer>>, take: Take) {
    this.#region = region;
    this.#reply = reply;
    this.#take = take;
  }

  /** Waits for the end of the call. Undefined if it brings nothing that is the client's own. */
  async ownReply(): Promise<RegionsReply | undefined> {
    const late = await this.#reply;
    if (late.kind !== "answer") return undefined;
    if (!replyOf(late.answer).isOwn || isHeldBack(late.answer)) return void discard(late.answer.body);
    const taken = await this.#take(late.answer);
    return taken.kind === "answer" ? { ...taken.answer, region: this.#region } : undefined;
  }

  /** Cancels the body of its answer, if one still comes. */
  drop(): void {
    void this.#reply.then((late) => late.kind === "answer" && discard(late.answer.body));
  }
}
