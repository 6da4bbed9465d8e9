// One large body that streams through a shard. It is split into segments, each sent to its owner once complete, and
// requests that need a segment now read along. The body moves at the pace of its fastest reader, one segment ahead;
// slower readers get earlier segments from their owners. So any number of readers cost one fetch and a few segments of
// memory. When the last reader leaves, the body stops after the current segment or waits for another reader for a
// while. A truncated body always ends with an error.

import type { After } from "../../../config/timers.ts";
import { type Millis, millis } from "../../../config/units.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { roomIn } from "../../body/pump.ts";
import type { ByteSource } from "../../body/source.ts";
import { Spool } from "../../body/spool.ts";
import type { ByteRange } from "../../http/range.ts";
import { rangeOf, wholeSegmentsIn } from "../../segments/segments.ts";
import type { SegmentSet } from "../../tier/wire.ts";
import { SHARD_LIMITS } from "../limits.ts";

export interface PassingPorts {
  readonly after: After;
  readonly hold: Hold;
  /** How long to wait for another reader after the last one has left; undefined: not at all. */
  readonly idleFor?: () => Millis | undefined;
  /** Sends a complete segment to its owner. Never rejects: a segment that is not stored is requested again. */
  readonly store: (index: number, bytes: Uint8Array) => Promise<void>;
  /** Called when the body has ended, successfully or not. */
  readonly onEnd: () => void;
}

/** One reader's attachment to a passing body. */
export interface PassingReader {
  /**
   * The segment from its first byte; undefined if it has already passed or will not arrive `soon`. Use `however-far`
   * for a segment that is not available otherwise: the body then advances to it at full speed.
   */
  segment(index: number, patience?: "soon" | "however-far"): ByteSource | undefined;
  leave(): void;
}

export class PassingBody {
  readonly #source: ByteSource;
  readonly #set: SegmentSet;
  readonly #covered: ByteRange;
  readonly #ports: PassingPorts;
  /** Segments that a reader waits for, the one being received, and the one being sent to its owner. */
  readonly #spools = new Map<number, Spool>();
  readonly #last: number;
  /** The segment that will be read next. */
  #next: number;
  #furthestWanted = -1;
  #readers = 0;
  /** Whether the body waits for a reader, and how to stop waiting. */
  #isAwaited = true;
  #cancelWait = (): void => undefined;
  #ended = false;
  #stored: Promise<void> = Promise.resolve();
  #wake: (() => void) | undefined;

  /** `covered`: the bytes of the object that `source` provides. */
  constructor(source: ByteSource, set: SegmentSet, covered: ByteRange, ports: PassingPorts) {
    this.#source = source;
    this.#set = set;
    this.#covered = covered;
    this.#ports = ports;
    const whole = wholeSegmentsIn(set, covered);
    this.#next = whole?.first ?? 0;
    this.#last = whole?.last ?? -1;
  }

  attach(): PassingReader {
    this.#readers += 1;
    this.#stopWaiting();
    let attached = true;
    return {
      segment: (index, patience = "soon") => (attached ? this.#segment(index, patience) : undefined),
      leave: () => {
        if (!attached) return;
        attached = false;
        this.#readers -= 1;
        const idleFor = this.#readers === 0 ? this.#ports.idleFor?.() : undefined;
        if (idleFor !== undefined) this.#waitForReader(idleFor);
        this.#wakeUp();
      },
    };
  }

  /** Reads the body to its end. The first reader may attach late, because it may need a lease first. Never rejects. */
  async run(): Promise<void> {
    let cause: unknown = new Error("this body has no readers left");
    // A reader may already be attached.
    if (this.#readers === 0) this.#waitForReader(millis(SHARD_LIMITS.firstReaderMillis));
    try {
      await this.#readAll();
    } catch (broken) {
      cause = broken;
    }
    this.#stopWaiting();
    this.#ended = true;
    // A connection can be reused once its body was read to the end; otherwise it is closed.
    if (!(await this.#isAtEnd())) this.#source.cancel();
    // Segments still being sent to their owner are complete, so breaking their spools has no effect.
    for (const spool of this.#spools.values()) spool.break(cause);
    await this.#stored;
    for (const spool of this.#spools.values()) spool.release();
    this.#ports.onEnd();
  }

  /** Waits for a reader for at most `time`. */
  #waitForReader(time: Millis): void {
    this.#stopWaiting();
    this.#isAwaited = true;
    this.#cancelWait = this.#ports.after(time, () => {
      this.#isAwaited = false;
      this.#wakeUp();
    });
  }

  #stopWaiting(): void {
    this.#cancelWait();
    this.#isAwaited = false;
  }

  /** Whether the segment is still to be received, or still in memory. */
  includes(index: number): boolean {
    return !this.#ended && (this.#spools.has(index) || (index >= this.#next && index <= this.#last));
  }

  #segment(index: number, patience: "soon" | "however-far"): ByteSource | undefined {
    let spool = this.#spools.get(index);
    if (spool === undefined) {
      if (!this.includes(index)) return undefined;
      if (patience === "soon" && index > this.#next + SHARD_LIMITS.aheadBytes / this.#set.size) return undefined;
      spool = new Spool("whole", this.#ports.hold);
      this.#spools.set(index, spool);
    }
    this.#furthestWanted = Math.max(this.#furthestWanted, index);
    this.#wakeUp();
    return spool.joinable ? spool.read() : undefined;
  }

  /** Whether the source has been read to its end. */
  async #isAtEnd(): Promise<boolean> {
    if (this.#next <= this.#last || this.#last < 0) return false;
    if (rangeOf(this.#set, this.#last).last !== this.#covered.last) return false;
    try {
      return (await this.#source.read()) === undefined;
    } catch {
      // An error after the last byte does not matter.
      return false;
    }
  }

  /** Reads while there are readers. Rejects if the source fails or ends early. */
  async #readAll(): Promise<void> {
    const taken = takeFrom(this.#source);
    await taken.skip(this.#next * this.#set.size - this.#covered.first);
    while (this.#next <= this.#last) {
      if (!(await this.#isWanted())) return;
      const index = this.#next;
      const spool = this.#spools.get(index) ?? new Spool("whole", this.#ports.hold);
      this.#spools.set(index, spool);
      this.#next += 1;
      const { first, last } = rangeOf(this.#set, index);
      for (let left = last - first + 1; left > 0; ) {
        const chunk = await taken.upTo(left);
        left -= chunk.byteLength;
        spool.write(chunk);
        await roomIn(this.#ports.after, spool, () => this.#isAwaitedAfter(index));
      }
      spool.end();
      // At most one segment is being sent to its owner while the next is received.
      await this.#stored;
      this.#stored = this.#handOver(index, spool);
    }
  }

  /** Whether a request waits for a later segment, and not only reads ahead. */
  #isAwaitedAfter(index: number): boolean {
    return [...this.#spools].some(([at, spool]) => at > index && spool.isAwaited);
  }

  /** Waits until a reader is near the next segment; false if there are no readers left. */
  async #isWanted(): Promise<boolean> {
    while (this.#isAwaited || (this.#readers > 0 && this.#furthestWanted < this.#next - SHARD_LIMITS.segmentsAhead)) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return this.#readers > 0;
  }

  async #handOver(index: number, spool: Spool): Promise<void> {
    if (spool.whole) {
      const bytes = spool.bytes();
      this.#ports.hold(bytes.byteLength);
      await this.#ports.store(index, bytes);
      this.#ports.hold(-bytes.byteLength);
    }
    this.#spools.delete(index);
    spool.release();
  }

  #wakeUp(): void {
    this.#wake?.();
    this.#wake = undefined;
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
