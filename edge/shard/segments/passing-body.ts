// One large body that streams through a shard, read segment by segment as their owners request them. A segment that
// has to pass unrequested, on the way to a later one, is stored by this shard. So any number of readers cost one fetch
// and a few segments of memory. If no segment is requested for a while, the body is cancelled. A truncated body always
// ends with an error.

import type { After } from "../../../config/timers.ts";
import type { Millis } from "../../../config/units.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { roomIn } from "../../body/pump.ts";
import type { ByteSource } from "../../body/source.ts";
import { Spool } from "../../body/spool.ts";
import type { ByteRange } from "../../http/range.ts";
import { rangeOf, wholeSegmentsIn } from "../../segments/segments.ts";
import type { SegmentSet } from "../../tier/wire.ts";

export interface PassingPorts {
  readonly after: After;
  readonly hold: Hold;
  /** How long to wait for the next request. */
  readonly lingerFor: () => Millis;
  /** Stores a complete segment that nobody has requested. */
  readonly store: (index: number, bytes: Uint8Array) => void;
}

export class PassingBody {
  readonly #source: ByteSource;
  readonly #set: SegmentSet;
  readonly #covered: ByteRange;
  readonly #ports: PassingPorts;
  /** Segments that have been requested, and the one being received. */
  readonly #spools = new Map<number, Spool>();
  readonly #requested = new Set<number>();
  /** The last segment of this body. */
  readonly last: number;
  /** The segment that is being received, or will be next. */
  #position: number;
  #hasEnded = false;
  #wake: (() => void) | undefined;

  /** `covered`: the bytes of the object that `source` provides. */
  constructor(source: ByteSource, set: SegmentSet, covered: ByteRange, ports: PassingPorts) {
    this.#source = source;
    this.#set = set;
    this.#covered = covered;
    this.#ports = ports;
    const whole = wholeSegmentsIn(set, covered);
    this.#position = whole?.first ?? 0;
    this.last = whole?.last ?? -1;
  }

  /** How many segments have to pass before this one; undefined if the body cannot provide it from its first byte. */
  distanceTo(index: number): number | undefined {
    if (this.#hasEnded || index < this.#position || index > this.last) return undefined;
    return this.#spools.get(index)?.joinable === false ? undefined : index - this.#position;
  }

  /** A segment that has a `distanceTo`. The body advances to it at full speed. */
  segment(index: number): ByteSource {
    const source = this.#spoolOf(index).read();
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
    for (const spool of this.#spools.values()) {
      spool.break(cause);
      spool.release();
    }
    // A connection can be reused once its body was read to the end; otherwise it is closed.
    if (!(await this.#isAtEnd())) this.#source.cancel();
  }

  #spoolOf(index: number): Spool {
    const spool = this.#spools.get(index) ?? new Spool("whole", this.#ports.hold);
    this.#spools.set(index, spool);
    return spool;
  }

  /** Whether the source has been read to its end. */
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
      const spool = this.#spoolOf(index);
      const { first, last } = rangeOf(this.#set, index);
      for (let left = last - first + 1; left > 0; ) {
        const chunk = await taken.upTo(left);
        left -= chunk.byteLength;
        // Its owner stores it.
        if (this.#requested.has(index)) spool.release();
        spool.write(chunk);
        await roomIn(this.#ports.after, spool, () => this.#isAwaitedAfter(index));
      }
      spool.end();
      if (!this.#requested.delete(index) && spool.whole) this.#ports.store(index, spool.bytes());
      this.#spools.delete(index);
      spool.release();
    }
  }

  #isAwaitedAfter(index: number): boolean {
    return [...this.#spools].some(([at, spool]) => at > index && spool.isAwaited);
  }

  /** Waits until a segment is requested; false if none is. */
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

/** Reads at most the requested number of bytes from a source. Both functions reject if the source ends first. */
function takeFrom(source: ByteSource) {
  let held: Uint8Array | undefined;
  const upTo = async (most: number): Promise<Uint8Array> => {
    const chunk = held ?? (await source.read());
    if (chunk === undefined) throw new Error("the body ended before its announced length");
    held = chunk.byteLength > most ? chunk.subarray(most) : undefined;
    return chunk.byteLength > most ? chunk.subarray(0, most) : chunk;
  };
  return {
    upTo,
    async skip(count: number): Promise<void> {
      for (let left = count; left > 0; ) left -= (await upTo(left)).byteLength;
    },
  };
}
