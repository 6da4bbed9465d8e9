// A shard's part in large objects (edge/segments/head.ts has the design). It releases heads without their bodies,
// answers for the segments that it owns, and holds the whole bodies that arrive for its heads.

import { sharesOf } from "../../../config/runtime/memory-budget.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { lengthOf } from "../../body/body-parts.ts";
import { received } from "../../body/received.ts";
import { type Body, discard } from "../../body/source.ts";
import type { ByteRange } from "../../http/range.ts";
import { segmentedAbove } from "../../segments/segments.ts";
import { type Entry, type Head, segmentsOfHead } from "../../store/entry.ts";
import { FAILURES } from "../../tier/failures.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import type { HeadFacts, SegmentAsked } from "../../tier/wire.ts";
import type { Judge } from "../judge.ts";
import { detailsOf } from "../request/lookup-result.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { SegmentAnswer } from "./segment-answer.ts";
import { type OwnerPorts, SegmentOwner } from "./segment-owner.ts";
import { SegmentStore } from "./segment-store.ts";
import { StreamingBodies } from "./streaming-bodies.ts";
import { UnsteadyObjects } from "./unsteady-objects.ts";
import { type ObjectRequest, type SegmentPorts, wantedOf, withIndex } from "./wanted-segment.ts";

export interface LargePorts extends OwnerPorts {
  /** The next tier without the earlier owners of keys, which have no whole bodies. */
  readonly above: SegmentPorts["upstream"];
}

export class LargeObjects {
  /** Objects larger than this are stored in segments if possible, in bytes. */
  readonly wholeUpTo: number;
  readonly unsteady: UnsteadyObjects;
  readonly #ports: LargePorts;
  readonly #judge: Judge;
  readonly #store: SegmentStore;
  readonly #owner: SegmentOwner;
  readonly #bodies: StreamingBodies;

  constructor(ports: LargePorts, judge: Judge) {
    this.#ports = ports;
    this.#judge = judge;
    this.wholeUpTo = segmentedAbove(sharesOf(ports.config.memoryMiB).entries);
    this.unsteady = new UnsteadyObjects(ports);
    this.#store = new SegmentStore(ports);
    this.#owner = new SegmentOwner(ports, this.#store);
    this.#bodies = new StreamingBodies({ ...ports, upstream: ports.above }, this.#store);
  }

  /** Number of segment fetches in progress. */
  get flights(): number {
    return this.#owner.flights;
  }

  /**
   * Takes the answer that has brought a head, with the bytes `covered` of its object. `isUnranged`: it is the whole
   * object, although a range was requested.
   */
  take(
    object: ObjectRequest,
    head: Head,
    { answer, covered, isUnranged }: { answer: UpstreamAnswer; covered: ByteRange; isUnranged: boolean },
  ): void {
    const wanted = wantedOf(object, { ...segmentsOfHead(head), index: 0 });
    const above = answer.facts?.head;
    if (above?.arrivingUpTo !== undefined) this.#bodies.markAbove(wanted, above.arrivingUpTo);
    // The next tier has the segments, and their owners will ask it. This body has not been opened.
    if (above !== undefined || answer.body.kind !== "stream") return;
    if (isUnranged) this.#bodies.markUnranged(wanted);
    const source = received(answer.body, object.route.origin, this.#ports, "segmentReadBytes");
    this.#bodies.take(wanted, { source, covered, stamp: { seen: head.seen, bornAt: head.response.terms.bornAt } });
  }

  /** What the receiver of a head must know. `ttl`: the head's freshness left. */
  factsOf(asked: ShardRequest, head: Head, ttl: Millis): HeadFacts {
    const segments = segmentsOfHead(head);
    this.unsteady.noteReleased(asked.url, segments);
    const arrivingUpTo = this.#bodies.arrivingUpTo(wantedOf(asked, { ...segments, index: 0 }));
    return { segments, arrivingUpTo, details: { ttl, ...detailsOf(asked) } };
  }

  /**
   * Whether the tier below gets the whole of a large object that has no segments, although it requested a part. It
   * would take a part as a sign that the origin supports ranges. Its own clients still get the part they requested.
   */
  sendsWholeObject({ request }: ShardRequest, entry: Entry, body: Body): boolean {
    return request.context.tier === "shield" && (lengthOf(body) ?? 0) > this.wholeUpTo && entry.part === undefined;
  }

  /** Answers a request for a segment. */
  async answer(asked: ShardRequest, { headSeen, ...segment }: SegmentAsked): Promise<SegmentAnswer> {
    const wanted = wantedOf(asked, segment);
    const answer = await (segment.fromWhole === undefined ? this.#owner : this.#bodies).answer(wanted);
    if (headSeen === undefined || answer.kind !== "segment") return answer;
    // 1. The head is released under a lease, and its first segment is requested.
    // 2. The lease expires, or a purge of this object arrives.
    // 3. The bytes arrive, but the response may no longer begin.
    const isRefused = this.#judge.trust(await this.#judge.withLease(asked)) === "refuse";
    if (!isRefused && this.#ports.knowledge.purges.verdict(wanted.target, headSeen) !== "hard") return answer;
    discard(answer.body);
    return isRefused ? { kind: "failed", failure: FAILURES.cutOff } : { kind: "replaced" };
  }

  /** Which of these segments of an object are stored here; `segment` is any of them. */
  storedAmong(asked: ObjectRequest, segment: SegmentAsked, indexes: readonly number[]): readonly number[] {
    const any = wantedOf(asked, segment);
    return indexes.filter((index) => this.#store.has(withIndex(any, index)));
  }
}
