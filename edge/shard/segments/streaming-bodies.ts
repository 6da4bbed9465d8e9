// Downloads of large objects in progress at the shard that has their manifest. The owners of segments try these
// downloads before they fetch from the next tier, so a 1 GB video costs the origin one fill instead of a thousand
// ranges.
//
// A download also starts if the origin ignores a segment's range (RFC 9110 section 14.2). The shard then requests the
// rest of the object from that segment on, and failing that, the whole object.

import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { addMillis, type EpochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { BodyBuffer } from "../../body/body-buffer.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { roomIn } from "../../body/pump.ts";
import { received } from "../../body/received.ts";
import { type ByteSource, discard } from "../../body/source.ts";
import { HeadersList } from "../../http/headers-list.ts";
import type { ByteRange } from "../../http/range.ts";
import { isOriginError } from "../../http/store.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { countOf, coveredBy, mismatchOf, rangeOf, wholeSegmentsIn } from "../../segments/segments.ts";
import { SEGMENT_FAILURES, segmentOriginFailed } from "../../tier/failures.ts";
import type { UpstreamFailure, UpstreamRequest } from "../../tier/tier.ts";
import type { SegmentSet } from "../../tier/wire.ts";
import { type NoSegment, type SegmentResult, segmentEntry } from "./segment-response.ts";
import type { SegmentStore } from "./segment-store.ts";
import { mayBeStored, type SegmentPorts, type WantedSegment, withIndex } from "./wanted-segment.ts";

/** For how many large objects a shard remembers hints, such as that the origin ignores ranges. */
const REMEMBERED_OBJECTS = 1_024;
/**
 * How many segments a download in progress may pass to reach a requested one. A segment further ahead is fetched as a
 * range.
 */
const SKIPPED_SEGMENTS = 8;
/**
 * How long an idle download stays open if the origin ignores ranges. Long, because a new download would start at the
 * first byte.
 */
export const UNRANGED_LINGERS_MILLIS = 60_000;
/** How long an idle download stays open while the shard has more than `LINGERING_BODIES` downloads. */
const CROWDED_LINGERS_MILLIS = 2_000;
/** Above this many open downloads, a shard closes idle ones sooner. Each occupies an origin connection. */
const LINGERING_BODIES = 64;

/** A body being received, and the bytes of the object that it covers. */
interface ArrivingBody {
  readonly source: ByteSource;
  readonly covered: ByteRange;
  readonly seen: Vector;
}

interface StampedBody {
  readonly body: StreamingBody;
  readonly seen: Vector;
}

/** A download in progress at the shield. `last`: the index of its last segment. */
interface BodyAbove {
  readonly last: number;
  readonly until: EpochMillis;
}

const ABSENT = { kind: "absent" } as const;

export class StreamingBodies {
  readonly #ports: SegmentPorts;
  readonly #store: SegmentStore;
  /** The open bodies, each with its object's `setId`. Readers at different places of an object may each have a body. */
  readonly #bodies = new Map<StampedBody, string>();
  /** Bodies requested but not yet started, so that readers of one object share one request. */
  readonly #requested = new Map<string, Promise<unknown>>();
  /** Objects whose origins ignore ranges, by hash. A wrong or missing entry costs time, but never correctness. */
  readonly #unranged = new Map<number, true>();
  /** Objects that the next tier is downloading, by hash. Like `#unranged`, this is only a hint. */
  readonly #above = new Map<number, BodyAbove>();

  constructor(ports: SegmentPorts, store: SegmentStore) {
    this.#ports = ports;
    this.#store = store;
  }

  take(wanted: WantedSegment, { source, covered, seen }: ArrivingBody): StampedBody {
    const { after, hold } = this.#ports;
    const body = new StreamingBody(source, wanted.segment, covered, {
      after,
      hold,
      lingerFor: () => this.#lingerFor(wanted),
      store: (index, bytes) => this.#store.put(withIndex(wanted, index), seen, bytes),
    });
    const stamped = { body, seen };
    this.#bodies.set(stamped, wanted.setId);
    void body.run().then(() => this.#bodies.delete(stamped));
    return stamped;
  }

  /** Records that this object's origin ignored a range. */
  markUnranged({ setId }: WantedSegment): void {
    setLatest(this.#unranged, hash32(setId), true, REMEMBERED_OBJECTS);
  }

  /** Records that the next tier is downloading this object, up to the segment `last`. */
  markAbove({ setId }: WantedSegment, last: number): void {
    const until = addMillis(this.#ports.now(), millis(SHARD_LIMITS.bodyLingersMillis));
    setLatest(this.#above, hash32(setId), { last, until }, REMEMBERED_OBJECTS);
  }

  /** See `ManifestMeta.arrivingUpTo`. */
  arrivingUpTo(wanted: WantedSegment): number | undefined {
    if (this.#isUnranged(wanted)) return countOf(wanted.segment) - 1;
    const lasts = this.#current(wanted).map(({ body }) => body.last);
    const above = this.#above.get(hash32(wanted.setId));
    if (above !== undefined && above.until > this.#ports.now()) lasts.push(above.last);
    return lasts.length === 0 ? undefined : Math.max(...lasts);
  }

  /**
   * Supplies a segment that another shard wants to cache, from this shard's store or its download of the whole object.
   * Otherwise returns "absent".
   */
  async serve(wanted: WantedSegment): Promise<SegmentResult> {
    if (wanted.segment.fromWhole === "any") this.markUnranged(wanted);
    for (;;) {
      const known = this.#store.hit(wanted) ?? this.#fromNearest(wanted);
      if (known !== undefined || !this.#isUnranged(wanted)) return known ?? ABSENT;
      const pending = this.#requested.get(wanted.setId);
      if (pending === undefined) break;
      // The body that another reader requested may include this segment too.
      await pending;
    }
    const fetching = this.#request(wanted).finally(() => this.#requested.delete(wanted.setId));
    this.#requested.set(wanted.setId, fetching);
    return fetching;
  }

  #isUnranged({ setId }: WantedSegment): boolean {
    return this.#unranged.has(hash32(setId));
  }

  /** How long an unread body stays open. Longer without ranges, because a new download would start at the first byte. */
  #lingerFor(wanted: WantedSegment): Millis {
    if (this.#bodies.size > LINGERING_BODIES) return millis(CROWDED_LINGERS_MILLIS);
    return millis(this.#isUnranged(wanted) ? UNRANGED_LINGERS_MILLIS : SHARD_LIMITS.bodyLingersMillis);
  }

  /** The object's open downloads, except those that a hard purge has invalidated. */
  #current({ setId, target }: WantedSegment): readonly StampedBody[] {
    const { purges } = this.#ports.purgeState;
    const own = [...this.#bodies].filter(([, id]) => id === setId).map(([stamped]) => stamped);
    return own.filter(({ seen }) => purges.verdict(target, seen) !== "hard");
  }

  /**
   * Reads a segment from the open download that will reach it first. Undefined if none is close enough to beat a range
   * request.
   */
  #fromNearest(wanted: WantedSegment): SegmentResult | undefined {
    let nearest: StampedBody | undefined;
    let min = this.#isUnranged(wanted) ? Number.POSITIVE_INFINITY : SKIPPED_SEGMENTS;
    for (const stamped of this.#current(wanted)) {
      const distance = stamped.body.distanceTo(wanted.segment.index);
      if (distance !== undefined && distance <= min) [nearest, min] = [stamped, distance];
    }
    return nearest && this.#from(nearest, wanted);
  }

  #from({ body, seen }: StampedBody, wanted: WantedSegment): SegmentResult {
    const { first, last } = rangeOf(wanted.segment, wanted.segment.index);
    const source = body.segment(wanted.segment.index);
    return {
      kind: "segment",
      entry: segmentEntry(wanted, seen, this.#ports.now()),
      body: { kind: "stream", length: last - first + 1, open: () => source },
      outcome: { kind: "forwarded", reason: "partial", stored: false },
    };
  }

  /** Starts a download at this segment. If the origin does not supply that range, tries again for the whole object. */
  async #request(wanted: WantedSegment): Promise<SegmentResult> {
    const { segment, route } = wanted;
    const { first, last } = rangeOf(segment, segment.index);
    for (const from of [first, undefined]) {
      const request = this.#wholeRequest(wanted, from);
      const response = await this.#ports.upstream(request);
      if (response.kind === "failure") return failed(response);
      const covered = mayBeStored(wanted, response) ? coveredBy(response, segment) : undefined;
      if (response.body.kind === "stream" && covered !== undefined && covered.first <= first && covered.last >= last) {
        const seen = response.meta?.seen ?? request.vector;
        const source = received(response.body, route.origin, this.#ports, "segmentReadBytes");
        return this.#from(this.take(wanted, { source, covered, seen }), wanted);
      }
      discard(response.body);
      if (isOriginError(response.status)) return failed(segmentOriginFailed(response.status));
      if (!mayBeStored(wanted, response) || mismatchOf(response, segment) === "replaced") return { kind: "replaced" };
    }
    return failed(SEGMENT_FAILURES.refused);
  }

  /** Requests the object from byte `from` on, or the whole object, in the encoding of its stored segments. */
  #wholeRequest(wanted: WantedSegment, from: number | undefined): UpstreamRequest {
    const { etag, isEncoded, selecting = [] } = wanted.segment;
    const { segment: _one, askedAs: _here, ...context } = wanted.request.context;
    const headers = HeadersList.from(wanted.request.headers);
    if (from !== undefined) {
      headers.set("range", `bytes=${from}-`);
      headers.set("if-range", etag);
    } else if (!isEncoded) headers.delete("accept-encoding");
    const vector = this.#ports.purgeState.joined(context.vector);
    return { method: "GET", headers, context, keyed: wanted, vector, selecting };
  }
}

const failed = (failure: UpstreamFailure): NoSegment => ({ kind: "failed", failure });

interface StreamingPorts {
  readonly after: After;
  readonly hold: Hold;
  /** How long the download stays open while no segment is requested. */
  readonly lingerFor: () => Millis;
  /** Stores a complete segment that nobody has requested. */
  readonly store: (index: number, bytes: Uint8Array) => void;
}

/**
 * One download, which advances as owners request its segments. If segment 5 is requested while the download is at 3,
 * this shard stores 3 and 4 itself. So any number of readers cost one fetch and a few segments of memory. The download
 * is cancelled if no segment is requested for a while. A truncated body always ends with an error.
 */
export class StreamingBody {
  readonly #source: ByteSource;
  readonly #set: SegmentSet;
  readonly #covered: ByteRange;
  readonly #ports: StreamingPorts;
  /** Segments that have been requested, and the one being received. */
  readonly #buffers = new Map<number, BodyBuffer>();
  readonly #requested = new Set<number>();
  readonly last: number;
  /** The segment that is being received, or will be next. */
  #position: number;
  #hasEnded = false;
  #wake: (() => void) | undefined;

  /** `covered`: the bytes of the object that `source` provides. */
  constructor(source: ByteSource, set: SegmentSet, covered: ByteRange, ports: StreamingPorts) {
    this.#source = source;
    this.#set = set;
    this.#covered = covered;
    this.#ports = ports;
    const whole = wholeSegmentsIn(set, covered);
    this.#position = whole?.first ?? 0;
    this.last = whole?.last ?? -1;
  }

  /**
   * How many segments this download must read before segment `index`. Undefined if it cannot supply that segment whole.
   */
  distanceTo(index: number): number | undefined {
    if (this.#hasEnded || index < this.#position || index > this.last) return undefined;
    return this.#buffers.get(index)?.joinable === false ? undefined : index - this.#position;
  }

  /**
   * Reads segment `index`, for which `distanceTo` must be defined. Earlier segments are downloaded without waiting for
   * their readers.
   */
  segment(index: number): ByteSource {
    const source = this.#bufferOf(index).read();
    this.#requested.add(index);
    this.#wake?.();
    return source;
  }

  /** Reads the body while segments are requested. Never rejects. */
  async run(): Promise<void> {
    let cause: unknown = new Error("this body has no readers left");
    try {
      await this.#readAll();
    } catch (broken) {
      cause = broken;
    }
    this.#hasEnded = true;
    for (const buffer of this.#buffers.values()) {
      buffer.break(cause);
      buffer.release();
    }
    // A connection can be reused once its body was read to the end; otherwise it is closed.
    if (!(await this.#isAtEnd())) this.#source.cancel();
  }

  #bufferOf(index: number): BodyBuffer {
    return this.#buffers.getOrInsertComputed(index, () => new BodyBuffer("whole", this.#ports.hold));
  }

  async #isAtEnd(): Promise<boolean> {
    if (this.#position <= this.last || this.last < 0) return false;
    if (rangeOf(this.#set, this.last).last !== this.#covered.last) return false;
    try {
      return (await this.#source.read()) === undefined;
    } catch {
      // An error after the last byte does not matter.
      return false;
    }
  }

  /** Rejects if the source fails or ends early. */
  async #readAll(): Promise<void> {
    const taken = takeFrom(this.#source);
    await taken.skip(this.#position * this.#set.size - this.#covered.first);
    for (; this.#position <= this.last && (await this.#isWanted()); this.#position += 1) {
      const index = this.#position;
      const buffer = this.#bufferOf(index);
      const { first, last } = rangeOf(this.#set, index);
      for (let left = last - first + 1; left > 0;) {
        const chunk = await taken.upTo(left);
        left -= chunk.byteLength;
        // A requested segment is stored by its owner, so it need not be retained here.
        if (this.#requested.has(index)) buffer.release();
        buffer.write(chunk);
        await roomIn(this.#ports.after, buffer, () => this.#isAwaitedAfter(index));
      }
      buffer.end();
      if (!this.#requested.delete(index) && buffer.whole) this.#ports.store(index, buffer.bytes());
      this.#buffers.delete(index);
      buffer.release();
    }
  }

  #isAwaitedAfter(index: number): boolean {
    return [...this.#buffers].some(([at, buffer]) => at > index && buffer.isAwaited);
  }

  /** Waits until a segment is requested. Returns false after the timeout `lingerFor`. */
  async #isWanted(): Promise<boolean> {
    if (this.#requested.size > 0) return true;
    const woken = Promise.withResolvers<void>();
    this.#wake = woken.resolve;
    const cancel = this.#ports.after(this.#ports.lingerFor(), woken.resolve);
    await woken.promise;
    cancel();
    return this.#requested.size > 0;
  }
}

/** Wraps a source with `upTo`, which reads at most `max` bytes, and `skip`. Both reject at the source's end. */
function takeFrom(source: ByteSource) {
  let held: Uint8Array | undefined;
  const upTo = async (max: number): Promise<Uint8Array> => {
    const chunk = held ?? (await source.read());
    if (chunk === undefined) throw new Error("the body ended before its announced length");
    held = chunk.byteLength > max ? chunk.subarray(max) : undefined;
    return chunk.byteLength > max ? chunk.subarray(0, max) : chunk;
  };
  return {
    upTo,
    async skip(count: number): Promise<void> {
      for (let left = count; left > 0;) left -= (await upTo(left)).byteLength;
    },
  };
}
