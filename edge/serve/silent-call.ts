// The call to a region that an edge has left because it was silent. The region may only be slow, and may have forwarded
// the request (upstream/only-once.ts). Only a response that is the client's own is taken from it. A shared one has
// outlived its lease by then. Invariant: the body of a late answer is either taken or cancelled.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { discard } from "../body/source.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import { type Content, type Referral, replyOf } from "../tier/reply.ts";
import type { CallResult, UpstreamResponse } from "../tier/tier.ts";
import { isHeldBack } from "../upstream/only-once.ts";

/** Learns from a shard's answer, and decodes it. */
type Take = (response: UpstreamResponse) => Promise<CallResult<Content | Referral>>;

/** Whether another region's reply answers the client without a further request to the origin. */
const isFromCache = (reply: RegionsReply): boolean =>
  (reply.kind === "response" || reply.kind === "manifest") && reply.response.meta?.answered.by !== "none";

/** One such call. Its owner must call `choose`. */
export class SilentCall {
  readonly #region: RegionId;
  readonly #reply: Promise<CallResult<UpstreamResponse>>;
  readonly #take: Take;

  constructor(region: RegionId, reply: Promise<CallResult<UpstreamResponse>>, take: Take) {
    this.#region = region;
    this.#reply = reply;
    this.#take = take;
  }

  /**
   * The client's own response from this call, or else the `other` regions' reply. Unless a cache has answered, the
   * request goes on only once the silent region has shown that it has not forwarded it.
   */
  async choose(other: RegionsReply): Promise<RegionsReply> {
    // mutant: silent-shard-not-awaited
    const mustWait = !isFromCache(other);
    if (!mustWait) void this.#reply.then((late) => late.kind === "response" && discard(late.response.body));
    const own = mustWait ? await this.#ownReply() : undefined;
    if (own !== undefined && other.kind !== "refused") discard(other.response.body);
    return own ?? other;
  }

  /** Waits for the end of the call. Undefined if it brings nothing that is the client's own. */
  async #ownReply(): Promise<RegionsReply | undefined> {
    const late = await this.#reply;
    if (late.kind !== "response") return undefined;
    if (!replyOf(late.response).isOwn || isHeldBack(late.response)) return void discard(late.response.body);
    const taken = await this.#take(late.response);
    return taken.kind === "response" ? { ...taken.response, region: this.#region } : undefined;
  }
}
