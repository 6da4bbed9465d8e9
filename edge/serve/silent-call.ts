// Tracks the call to a silent region after the edge has moved on to the next region. The silent region may only be
// slow, and may have forwarded the request (upstream/only-once.ts). The edge accepts a late response only if it is the
// client's own. A shared response has outlived its lease by then.
// Invariant: the body of a late response is either accepted or cancelled.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { discard } from "../body/source.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import { type Content, type Referral, replyOf } from "../tier/reply.ts";
import type { CallResult, UpstreamResponse } from "../tier/tier.ts";
import { isHeldBack } from "../upstream/only-once.ts";

/** Updates the edge's state from a shard's response, and decodes that response. */
type Take = (response: UpstreamResponse) => Promise<CallResult<Content | Referral>>;

/** Whether another region's reply serves the client without a further request to the origin. */
const isFromCache = (reply: RegionsReply): boolean =>
  (reply.kind === "response" || reply.kind === "manifest") && reply.response.meta?.answered.by !== "none";

/** A call, still in progress, to a silent region. The code that creates this object must call `choose`. */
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
   * Chooses between a silent region's late private response and the `other` regions' reply. A cached `other` wins
   * immediately. Otherwise the silent region is awaited, since it may have sent the request to the origin already.
   */
  async choose(other: RegionsReply): Promise<RegionsReply> {
    // mutant: silent-shard-not-awaited
    const mustWait = !isFromCache(other);
    if (!mustWait) void this.#reply.then((late) => late.kind === "response" && discard(late.response.body));
    const own = mustWait ? await this.#ownReply() : undefined;
    if (own !== undefined && other.kind !== "refused") discard(other.response.body);
    return own ?? other;
  }

  /** Waits for the silent region's response. Returns it only if it is private to this client. */
  async #ownReply(): Promise<RegionsReply | undefined> {
    const late = await this.#reply;
    if (late.kind !== "response") return undefined;
    if (!replyOf(late.response).isOwn || isHeldBack(late.response)) return void discard(late.response.body);
    const taken = await this.#take(late.response);
    return taken.kind === "response" ? { ...taken.response, region: this.#region } : undefined;
  }
}
