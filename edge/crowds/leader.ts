// A leader is a request that fetches from the region for its crowd. It outlives its own client for as long as followers
// wait, and passes the reply on to them. A large object's manifest counts as a complete response: each follower joins
// the segments itself.
//
// Waiting must not delay requests that gain nothing from it. So the last response decides how many leaders may fetch at
// once:
//
// | the last response                             | leaders         | why                                             |
// |-----------------------------------------------|-----------------|-------------------------------------------------|
// | late, a scout's, a fill, or a hit with a copy | 1               | the next response or its copy serves all        |
// | a hit without a copy                          | `leadersOfHits` | the hit cannot serve later requests             |
// | a scout's whose visitor has traits            | `leadersOfHits` | the traits' comparisons run side by side        |
// | a client's own, a referral, or a lost region  | 256             | each request needs its own response             |
// | one with a slow or long body                  | 256 a second    | each reader takes memory at the shard           |
//
// These numbers are hints. A wrong hint costs time or requests, but never lets a response reach the wrong client.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { between, type EpochMillis, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import { bodyMemory, type Reservation } from "../body/memory-pool.ts";
import { discard } from "../body/source.ts";
import { gathered } from "../body/whole-body.ts";
import { Cancellation } from "../coalescing/in-flight.ts";
import { variantOf } from "../copies/copy.ts";
import { varyOf } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { REGION_FAILURES, type RegionFailure, type RegionsReply } from "../regions/region-failures.ts";
import { learnable } from "../request/withheld.ts";
import { findingOf } from "../sharing/referral.ts";
import { doubtedTraits } from "../sharing/suitability.ts";
import { wasFetchedAfter } from "../tier/overtaken.ts";
import { type Content, contentOf, type Referral } from "../tier/reply.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import { type Crowd, type CrowdMemory, type CrowdPorts, inPieces, type Member, usualWidth } from "./crowd.ts";
import { arrivedInTime, releasableUntil, type SharedResponse } from "./likeness.ts";
import type { Slot } from "./waiting-list.ts";

/**
 * How many equal requests may fetch at once if their responses cannot be shared. An eighth of the requests that a shard
 * has memory for.
 */
export const LEADERS_OF_OWN = 256;
/**
 * A crowd's only fetch is exempt from load shedding if this many requests wait for it. In an overload, a lower
 * threshold would exempt every popular page, and the shard's queue would keep growing.
 */
export const UNREFUSED_FOLLOWERS = 16;
/**
 * How long a request keeps fetching for its crowd after its client has disconnected. Another request must take over
 * before the platform terminates this one, at 30 s.
 */
export const LEADS_WITHOUT_CLIENT_MILLIS = 20_000;
/** The longest list of header names, in characters, that an edge remembers as selecting the variants of one URL. */
const SELECTING_NAMES_CHARACTERS = 256;
/** The longest body that followers get from their edge. By default, longer bodies are stored in segments. */
const SHARED_BODY_BYTES = 2 * MiB;
/**
 * How long a leader waits for the end of a body that the shard has stored. `ARRIVING_BODY_MILLIS` is the wait for a
 * body that the origin is still sending.
 */
const STORED_BODY_MILLIS = 400;
export const ARRIVING_BODY_MILLIS = 50;
/** How long a request that streams an unshareable body still counts against its crowd's limit on concurrent fetches. */
export const STREAM_KEEPS_SLOT_MILLIS = 1_000;
/**
 * For how many objects an isolate remembers, by hash, the number of leaders that they need and the headers that they
 * vary by.
 */
const CROWD_HINTS = 2_048;

type Replied = Exclude<RegionsReply, RegionFailure>;

export class Leader {
  /** Replaces the client's signal for the leader's fetch. It fires only once the client and all followers have left. */
  readonly signal = new Cancellation();
  readonly #crowd: Crowd;
  readonly #slot: Slot;
  readonly #member: Member;
  readonly #memory: CrowdMemory;
  readonly #ports: CrowdPorts;
  readonly #client: CancelSignal | undefined;
  readonly #ended = Promise.withResolvers<void>();
  /** The sequence number of the last request that arrived before this fetch was sent. */
  #sentAfter = 0;
  /** Accounts for the memory of the body that `gather` has read, while that body is passed on. */
  #reservation: Reservation<unknown> | undefined;
  #leftAt: EpochMillis | undefined;
  #stopTimer: () => void;

  constructor(crowd: Crowd, slot: Slot, member: Member, memory: CrowdMemory, ports: CrowdPorts) {
    this.#crowd = crowd;
    this.#slot = slot;
    this.#member = member;
    this.#memory = memory;
    this.#ports = ports;
    this.#client = ports.signal();
    this.#stopTimer = ports.after(millis(EDGE_LIMITS.slotRenewedMillis), this.#renew);
    if (this.#client?.aborted) this.#onLeft();
    else this.#client?.addEventListener("abort", this.#onLeft);
    ports.waitUntil(this.#ended.promise);
  }

  /** Whether this is the only fetch for many waiting clients, and so exempt from load shedding. */
  get isForAll(): boolean {
    const { followers, leaders } = this.#crowd.waitingList;
    return followers >= UNREFUSED_FOLLOWERS && leaders === 1;
  }

  /** How many requests want this fetch's response, including the request that fetches. */
  get visitors(): number {
    return 1 + this.#crowd.waitingList.followers;
  }

  /**
   * How long this request has waited, if a purge overtook the crowd's previous fetch during the wait. Otherwise
   * undefined.
   */
  get waitedFor(): Millis | undefined {
    const { arrivedAt } = this.#member;
    const { overtakenAt } = this.#crowd;
    return overtakenAt !== undefined && arrivedAt < overtakenAt ? between(arrivedAt, this.#memory.now()) : undefined;
  }

  /** Must be called right before each request to a shard. */
  sending(): void {
    this.#sentAfter = this.#memory.requests;
  }

  /**
   * Reads the reply's body whole, if followers can use it. Reading takes time, so the caller must check the reply's
   * lease afterwards.
   */
  async gather(reply: Content | Referral): Promise<Content | Referral> {
    const crowd = this.#crowd;
    const { now } = this.#memory;
    const { response, share } = reply;
    const { body, meta } = response;
    if (share === undefined || meta === undefined || body.kind !== "stream") return reply;
    // After one body could not be read whole in time, wait only for a body that the shard has stored.
    if (crowd.isStreaming ? !isStored(response) : crowd.waitingList.followers === 0) return reply;
    const max = body.length ?? SHARED_BODY_BYTES;
    const size = { byteLength: max };
    crowd.isStreaming = max > SHARED_BODY_BYTES || !bodyMemory.hasRoom(size, now());
    if (crowd.isStreaming) return reply;
    const holder = { now, waitUntil: this.#ports.waitUntil };
    const reading = bodyMemory.reserveFor(size, undefined, holder);
    const usual = isStored(response) ? STORED_BODY_MILLIS : ARRIVING_BODY_MILLIS;
    // The leader's own client must get the response while the response's lease lasts.
    const leaseLeft = releasableUntil({ response: { ...response, meta } }) - now();
    const whole = await gathered(body, max, millis(Math.max(0, Math.min(usual, leaseLeft / 2))), this.#ports.after);
    reading.end();
    this.#reservation?.end();
    this.#reservation = whole.kind === "bytes" ? bodyMemory.reserveFor(whole.bytes, undefined, holder) : undefined;
    crowd.isStreaming = whole.kind === "stream";
    return contentOf({ ...response, body: whole });
  }

  /** Passes the reply on to the followers in the background, and returns what the leader's own client gets. */
  finish(reply: RegionsReply): RegionsReply {
    // The invocation runs until `end`, because the constructor has called `waitUntil`.
    void this.#share(reply).finally(() => this.end());
    if (reply.kind === "refused") return this.#client?.aborted ? REGION_FAILURES.late : reply;
    if (!this.#client?.aborted) return this.#reservation ? inPieces(reply, this.#memory, this.#ports) : reply;
    discard(reply.response.body);
    return REGION_FAILURES.late;
  }

  /**
   * Whether this request should rejoin the waiting list after a timeout or overload, instead of failing. A crowd's
   * arrival can stall the isolate, and one client should not pay for that alone.
   */
  shouldWait(reply: RegionsReply): boolean {
    return isFromLoad(reply) && this.#crowd.waitingList.followers > 0 && !this.#client?.aborted;
  }

  /** Ends the leader's role, so that a follower can lead. `finish` calls this by itself. */
  end(): void {
    this.#stopTimer();
    this.#client?.removeEventListener("abort", this.#onLeft);
    this.#reservation?.end();
    this.#crowd.waitingList.leave(this.#slot);
    this.#ended.resolve();
  }

  readonly #renew = (): void => {
    const { waitingList } = this.#crowd;
    waitingList.renew(this.#slot);
    const leftFor = this.#leftAt === undefined ? 0 : this.#memory.now() - this.#leftAt;
    if (leftFor >= LEADS_WITHOUT_CLIENT_MILLIS) waitingList.leave(this.#slot);
    else this.#stopTimer = this.#ports.after(millis(EDGE_LIMITS.slotRenewedMillis), this.#renew);
  };

  readonly #onLeft = (): void => {
    this.#leftAt = this.#memory.now();
    // The last follower leaves in another invocation. The promise ensures that the leader's request is cancelled in the
    // leader's own invocation.
    const unwanted = Promise.withResolvers<void>();
    void unwanted.promise.then(() => this.signal.abort());
    this.#slot.onUnwanted = unwanted.resolve;
    if (this.#crowd.waitingList.followers === 0) unwanted.resolve();
  };

  /**
   * Updates the crowd's hints from the reply, and wakes the followers that the reply concerns. No follower replaces the
   * leader meanwhile.
   */
  async #share(reply: RegionsReply): Promise<void> {
    if (this.signal.aborted) return;
    const crowd = this.#crowd;
    const { waitingList } = crowd;
    const { after } = this.#ports;

    // A failure is not shared, and only decides how many leaders may fetch next.
    if (reply.kind === "refused") {
      if (reply.code === REGION_FAILURES.late.code) crowd.lateLeaders += 1;
      // While the failure is an overload that may end, keep one leader. Otherwise let followers try the regions side by
      // side.
      const mayEnd = isFromLoad(reply) && crowd.lateLeaders <= EDGE_LIMITS.leaderAttempts;
      waitingList.width = mayEnd ? 1 : LEADERS_OF_OWN;
      return;
    }

    // Learn from the response whether a purge overtook it, which headers select variants, and how many leaders are
    // needed.
    crowd.lateLeaders = 0;
    const { response, region, share: grant } = reply;
    const { meta } = response;
    const isOvertaken = meta?.overtaken !== undefined;
    if (isOvertaken) crowd.overtakenAt = this.#memory.now();
    const isCopied = reply.copy !== undefined || meta?.answered.by === "edge";
    const names = this.#learnNames(reply);
    const isStreamed = grant !== undefined && response.body.kind === "stream" && crowd.isStreaming;
    if (isStreamed) waitingList.width = LEADERS_OF_OWN;
    else this.#learnWidth(reply, isCopied);

    // Followers can share the response only if the shard has granted that, and the body is complete.
    let shared: SharedResponse | undefined;
    if (meta !== undefined && grant !== undefined && response.body.kind !== "stream") {
      shared = { response: { ...response, meta }, region, grant, variant: variantOf(this.#member.request, grant.vary) };
      crowd.isStreaming = false;
    }

    // While the response's lease lasts, give the response to each follower that arrived in time. Wake the others if
    // they should regroup by variant, or look for a copy.
    const isSplit = names.some((name) => !crowd.names.includes(name));
    await waitingList.tell((follower) => {
      const isLate = isOvertaken && !wasFetchedAfter(response, follower.arrivedAt);
      if (shared !== undefined && !isLate && this.#memory.now() <= releasableUntil(shared)) {
        // mutant: late-followers
        if (follower.number <= this.#sentAfter || arrivedInTime(shared, follower.arrivedAt)) return shared;
      }
      if (isSplit) return { names };
      return isCopied && !follower.hasLooked ? "copied" : undefined;
    }, after);

    // A streamed body serves no follower. Let followers lead, and keep this leader's slot a little longer.
    if (!isStreamed) return;
    waitingList.advance();
    await new Promise<void>((resolve) => after(millis(STREAM_KEEPS_SLOT_MILLIS), resolve));
  }

  /**
   * Remembers which headers select variants, so that each variant gets its own leader. Even a scout's response shows
   * those headers.
   */
  #learnNames({ response, share }: Replied): readonly string[] {
    const { key, serving } = this.#member.request;
    const vary = varyOf(response.headers);
    const named = share?.vary ?? (vary.kind === "headers" ? vary.names : []);
    const names = named.length === 0 ? named : learnable(serving.admitted.route, named);
    if (names.length > 0 && names.join().length <= SELECTING_NAMES_CHARACTERS)
      setLatest(this.#memory.names, hash32(key), names, CROWD_HINTS);
    return names;
  }

  #learnWidth(reply: Replied, isCopied: boolean): void {
    const crowd = this.#crowd;
    const { widths } = this.#memory;
    const usual = usualWidth(this.#member);
    let width: number = LEADERS_OF_OWN;
    if (isCopied) width = usual;
    else if (reply.share !== undefined) width = isStored(reply.response) ? EDGE_LIMITS.leadersOfHits : usual;
    else if (!crowd.hadScout && this.#isScouts(reply)) {
      crowd.hadScout = true;
      const hasTraits = doubtedTraits(reply.response, this.#member.request.visitor).length > 0;
      if (hasTraits) crowd.waitingList.width = Math.max(crowd.waitingList.width, EDGE_LIMITS.leadersOfHits);
      return;
    }
    // If the data centre's store served the reply, allow several leaders: the memory may have no copy for the
    // followers.
    crowd.waitingList.width = reply.response.meta?.answered.by === "edge" ? EDGE_LIMITS.leadersOfHits : width;
    if (width === usual) widths.delete(crowd.hash);
    else setLatest(widths, crowd.hash, width, CROWD_HINTS);
  }

  /** Whether a fill will follow this unshared response, because its request was a scout. */
  #isScouts({ kind, isOwn, response }: Replied): boolean {
    const isPlain = isOwn && kind !== "referral" && response.meta?.withheld === undefined;
    return isPlain && findingOf(this.#member.request.serving, response, this.#memory.now()) !== undefined;
  }
}

/** Whether a request failed because responses were late. More requests would make the delay worse. */
const isFromLoad = (reply: RegionsReply): boolean =>
  reply.kind === "refused" &&
  (reply.code === REGION_FAILURES.late.code || reply.code === REGION_FAILURES.overloaded.code);

/** Whether the shard had the whole response when it responded. */
const isStored = ({ meta }: UpstreamResponse): boolean =>
  meta?.answered.outcome === "hit" || meta?.answered.outcome === "stale";
