// Opens the segments of a large object for one response: from a body that is already streaming through, else from the
// segment's owner, else, if the origin ignores ranges, from a whole body requested for this purpose. Segments are
// requested in parallel, but the need for a whole body is decided in order, so that one body from the first missing
// segment on provides all that follow.

import { once } from "../../body/body-parts.ts";
import { type ByteSource, discard } from "../../body/source.ts";
import { type OpenedSegment, SegmentError } from "../../segments/assemble.ts";
import { isSegment } from "../../segments/segments.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import { SEGMENT_FAILURES } from "../answer/failures.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { changeTo } from "../request/invalidation.ts";
import type { Head } from "../store/entry.ts";
import { type LargePorts, type ObjectRequest, type PassingBodies, segmentRequest } from "./passing-bodies.ts";
import type { PassingReader } from "./passing-body.ts";
import { SEGMENT_CHANGED, SEGMENT_UNRANGED } from "./segment-answer.ts";
import { setKey } from "./unranged.ts";

export class SegmentReader {
  readonly #ports: LargePorts;
  readonly #passes: PassingBodies;
  readonly #object: ObjectRequest;
  readonly #head: Head;
  readonly #id: string;
  /** Called with each response that brings a segment. */
  readonly #onSegment: (answer: UpstreamAnswer) => void;
  #passing: PassingReader | undefined;
  #passesLeft: number = SHARD_LIMITS.passesPerAnswer;
  /** Settles when the previous segment has been opened or has failed. */
  #previous: Promise<unknown> = Promise.resolve();

  constructor(
    ports: LargePorts,
    passes: PassingBodies,
    { object, head }: { readonly object: ObjectRequest; readonly head: Head },
    brought: (answer: UpstreamAnswer) => void,
  ) {
    this.#ports = ports;
    this.#passes = passes;
    this.#object = object;
    this.#head = head;
    this.#id = setKey(object.key, head.segments);
    this.#onSegment = brought;
    this.#passing = passes.current(object, head)?.attach();
  }

  /** A segment from its first byte; rejects with a `SegmentError`. Call it in the order of the segments. */
  open(index: number, need: "now" | "ahead"): Promise<OpenedSegment> {
    const before = this.#previous;
    const opened = this.#open(index, need, before);
    this.#previous = opened.catch(() => undefined);
    return opened;
  }

  /** Ends the object: no more segments will be opened. */
  leave(): void {
    this.#passing?.leave();
  }

  async #open(index: number, need: "now" | "ahead", before: Promise<unknown>): Promise<OpenedSegment> {
    const { segments: set } = this.#head;
    const isUnranged = this.#ports.unranged.has(this.#id);
    const coming = this.#passing?.segment(index, isUnranged ? "however-far" : "soon");
    if (coming !== undefined) return { source: coming, from: "passing", isStored: false };
    const object = need === "ahead" ? asReadAhead(this.#object) : this.#object;
    const asked = segmentRequest(this.#ports, object, { ...set, index, onlyStored: isUnranged || undefined });
    const answer = await this.#ports.segment(asked);
    if (answer.kind === "failure") throw new SegmentError(answer);
    if (isSegment(answer, { ...set, index }) && answer.body.kind !== "none") {
      this.#onSegment(answer);
      const source = answer.body.kind === "bytes" ? once(answer.body.bytes) : answer.body.open();
      return { source, from: "owner", isStored: answer.facts?.answered.outcome === "hit" };
    }
    discard(answer.body);
    if (answer.status === SEGMENT_UNRANGED) {
      this.#ports.unranged.add(this.#id);
      await before;
      return { source: await this.#fromWhole(index), from: "passing", isStored: false };
    }
    if (answer.status === SEGMENT_CHANGED) {
      // The next request then starts with the current version.
      await this.#ports.invalidate(changeTo(this.#object.url));
      throw new SegmentError("changed");
    }
    throw new SegmentError(SEGMENT_FAILURES.unavailable);
  }

  async #fromWhole(index: number): Promise<ByteSource> {
    for (; this.#passesLeft > 0; this.#passesLeft -= 1) {
      const coming = this.#passing?.segment(index, "however-far");
      if (coming !== undefined) return coming;
      const passing = await this.#passes.bodyWith(this.#object, this.#head, index);
      this.#passing?.leave();
      this.#passing = passing.attach();
    }
    throw new SegmentError(SEGMENT_FAILURES.unavailable);
  }
}

/** Marks a read-ahead request, which the origin's gate admits only when no other request is queued. */
function asReadAhead<Of extends Pick<ObjectRequest, "request">>(object: Of): Of {
  const { request } = object;
  const { context } = request;
  const demand = { uses: context.demand?.uses ?? 0, waits: false };
  return { ...object, request: { ...request, context: { ...context, demand } } };
}
