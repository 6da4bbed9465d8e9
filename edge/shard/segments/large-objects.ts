// The shard that owns a large object's head. It joins the object from its segments' owners, and splits a whole body
// into segments while it streams through. The head is an ordinary entry: freshness, purges and conditions are decided
// on it before any byte is read here. Every segment request names the version, so a response never mixes versions.

import { sharesOf } from "../../../config/memory-budget.ts";
import { millis } from "../../../config/units.ts";
import { lengthOf } from "../../body/body-parts.ts";
import { type Body, type ByteSource, discard } from "../../body/source.ts";
import { cacheStatusMember } from "../../http/cache-status.ts";
import type { ByteRange } from "../../http/range.ts";
import { ttlOf } from "../../http/terms.ts";
import { assemble, begin, type NotBegun } from "../../segments/assemble.ts";
import { segmentedAbove } from "../../segments/segments.ts";
import { bytesWanted, type ServedBytes, segmentsWith, shareOf } from "../../segments/stored-share.ts";
import type { TierRequest, TierResponse, UpstreamAnswer } from "../../tier/tier.ts";
import type { ResponseFacts } from "../../tier/wire.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { waitFor } from "../request/in-flight.ts";
import { changeTo } from "../request/invalidation.ts";
import { withDetails } from "../request/lookup-result.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import { type Entry, type Head, isHead } from "../store/entry.ts";
import { type LargePorts, type ObjectRequest, PassingBodies, segmentRequest } from "./passing-bodies.ts";
import { SEGMENT_CHANGED, SEGMENT_UNRANGED } from "./segment-answer.ts";
import { SegmentReader } from "./segment-reader.ts";
import { setKey, UnrangedObjects } from "./unranged.ts";

export type LargeObjectStart = { readonly kind: "begun"; readonly answer: TierResponse } | NotBegun;

type Survey = { readonly kind: "available"; readonly share: ServedBytes } | { readonly kind: "changed" };

/**
 * Whether a request has a range without an end, as from a media player. It should start at once, and may never read the
 * last segment.
 */
const isPlayed = ({ fields }: TierRequest): boolean => fields.get("range")?.endsWith("-") === true;

export class LargeObjects {
  /** Objects larger than this are stored in segments if possible, in bytes. */
  readonly wholeUpTo: number;
  /** Objects whose origins are known to ignore ranges. */
  readonly unranged = new UnrangedObjects();
  readonly #ports: LargePorts;
  readonly #passes: PassingBodies;
  /** The response that brought a request's first segment. It shows where the request's bytes came from. */
  readonly #firstSegment = new WeakMap<TierRequest, UpstreamAnswer>();
  /** The index of the segment that `#hasChanged` fetched for a request. It is stored by the time it is read. */
  readonly #fetchedEarly = new WeakMap<TierRequest, number>();

  constructor(ports: Omit<LargePorts, "unranged">) {
    this.#ports = { ...ports, unranged: this.unranged };
    this.wholeUpTo = segmentedAbove(sharesOf(ports.config.memoryMiB).entries);
    this.#passes = new PassingBodies(this.#ports);
  }

  /**
   * Takes a streaming body that has the bytes `covered` of the head's object, and splits it into segments while a
   * reader is attached.
   */
  pass(object: ObjectRequest, head: Head, source: ByteSource, covered: ByteRange): void {
    const stamp = { seen: head.seen, bornAt: head.response.terms.bornAt };
    this.#passes.take(object, head, { source, covered, stamp });
  }

  /** Records that this object's origin ignored a range. */
  markUnranged({ key }: Pick<ObjectRequest, "key">, { segments }: Head): void {
    this.unranged.add(setKey(key, segments));
  }

  /**
   * Whether the tier below gets the whole of a large object although it requested a part. It would take a part as a
   * sign that the origin supports ranges, and would request the other segments one by one. Its own clients still get
   * the part they requested.
   */
  sendsWholeObject(
    { key, request }: Pick<ObjectRequest, "key" | "request">,
    entry: Entry,
    body: Body,
    from: Pick<UpstreamAnswer, "status"> | undefined,
  ): boolean {
    if (request.context.tier !== "shield" || (lengthOf(body) ?? 0) <= this.wholeUpTo) return false;
    if (!isHead(entry)) return entry.part === undefined;
    return from?.status === 200 && this.unranged.has(setKey(key, entry.segments));
  }

  /** The object's body, which can be opened at any offset. */
  bodyOf(object: ObjectRequest, head: Head): Body {
    const { segments: set } = head;
    const openAt = (range: ByteRange): ByteSource => {
      const reader = new SegmentReader(this.#ports, this.#passes, { object, head }, (answer) => {
        if (!this.#firstSegment.has(object.request)) this.#firstSegment.set(object.request, answer);
      });
      return assemble(
        set,
        range,
        async (index, need) => {
          const opened = await reader.open(index, need);
          return this.#fetchedEarly.get(object.request) === index ? { ...opened, isStored: false } : opened;
        },
        (contentRange) => {
          reader.leave();
          if (object.request.context.tier === "shard") this.#ports.onServed?.(object.route.name, contentRange);
        },
      );
    };
    return { kind: "stream", length: set.total, open: () => openAt({ first: 0, last: set.total - 1 }), openAt };
  }

  /** Waits for the first bytes of a response made from `bodyOf`: until then it can still be replaced. */
  async begin(asked: ShardRequest, head: Head, answer: TierResponse): Promise<LargeObjectStart> {
    if (answer.body.kind !== "stream") return { kind: "begun", answer };
    const surveying = this.#survey(asked, head, answer);
    // A multipart body starts with the header of its first part.
    const chunks = answer.fields.get("content-type")?.startsWith("multipart/byteranges") ? 2 : 1;
    // Both may find a change and invalidate the URL. The next fill must begin after that, or it would not be stored.
    const [begun, survey] = await Promise.all([begin(answer.body, chunks), surveying]);
    if (begun.kind !== "begun") return begun;
    if (survey?.kind === "changed") {
      discard(begun.body);
      return survey;
    }
    const facts = { ...this.#factsOf(asked, head, answer.facts, survey?.share), inSegments: true as const };
    return { kind: "begun", answer: { ...answer, facts, body: begun.body } };
  }

  /**
   * How much of a response made from a stored head is stored too, or that the rest is no longer available. Undefined
   * for other responses, whose outcome the head's own fetch describes.
   */
  async #survey(asked: ShardRequest, head: Head, answer: TierResponse): Promise<Survey | undefined> {
    const { outcome } = answer.facts.answered;
    if (outcome !== "hit" && outcome !== "stale") return undefined;
    const { segments: set } = head;
    const ranges = bytesWanted(asked.request, head, answer.status, set);
    const indexes = segmentsWith(set, ranges).slice(0, SHARD_LIMITS.heldAsked);
    const [first = 0, ...more] = indexes;
    // Whether the first segment was stored is known when it arrives. The others are looked up.
    const question = segmentRequest(this.#ports, asked, { ...set, index: first });
    const held = new Set(more.length === 0 ? indexes : await this.#ports.stored(question, indexes));
    // Downloads that were given up leave first segments, so the last one is the most likely to come from the origin.
    const missing = isPlayed(asked.request) ? undefined : more.findLast((index) => !held.has(index));
    if (missing !== undefined && (await this.#hasChanged(asked, head, missing))) return { kind: "changed" };
    return { kind: "available", share: shareOf(set, ranges, held) };
  }

  /**
   * Fetches a missing segment early, which its owner stores for the reader. A failure or a delay proves no change: the
   * reader requests the segment again.
   */
  async #hasChanged(asked: ShardRequest, head: Head, index: number): Promise<boolean> {
    const { after, segment, invalidate } = this.#ports;
    const isArriving = this.#passes.current(asked, head)?.includes(index) === true;
    if (isArriving || this.unranged.has(setKey(asked.key, head.segments))) return false;
    this.#fetchedEarly.set(asked.request, index);
    const status = segment(segmentRequest(this.#ports, asked, { ...head.segments, index })).then((answer) => {
      if (answer.kind === "answer") discard(answer.body);
      if (answer.status === SEGMENT_UNRANGED) this.markUnranged(asked, head);
      return answer.status;
    });
    if ((await waitFor(status, millis(SHARD_LIMITS.versionCheckMillis), after)) !== SEGMENT_CHANGED) return false;
    await invalidate(changeTo(asked.url));
    return true;
  }

  /** A response whose head is stored is not a hit if its bytes have to be fetched. */
  #factsOf(asked: ShardRequest, head: Head, facts: ResponseFacts, expected: ServedBytes | undefined): ResponseFacts {
    if (expected === undefined) return facts;
    const first = this.#firstSegment.get(asked.request)?.facts;
    const isFetched = first?.answered.outcome !== "hit";
    const all = expected.stored + expected.fetched;
    // The only segment counted as stored until now; its response shows that it was fetched.
    const share = isFetched && expected.fetched === 0 ? { stored: 0, fetched: all } : expected;
    if (share.fetched === 0) return facts;
    const status = isFetched && first !== undefined ? { status: 206 } : {};
    const outcome = { kind: "forwarded", reason: "partial", ...status, stored: true, share } as const;
    const ttl = ttlOf(head.response.terms, this.#ports.now());
    const { tier } = asked.request.context;
    const member = cacheStatusMember(`meridian-${tier}`, withDetails(outcome, asked, ttl));
    const above = isFetched ? (first?.cacheStatus.slice(0, -1) ?? []) : [];
    const by = isFetched && first !== undefined ? first.answered.by : "origin";
    const answered =
      share.stored > 0 ? ({ outcome: "partial", by: tier } as const) : ({ outcome: "miss", by } as const);
    return { ...facts, answered, cacheStatus: [...above, member] };
  }
}
