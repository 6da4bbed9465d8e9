// Counts the memory of all fetches in progress (flights) in an isolate. If they exceed their share of its budget,
// cached entries are evicted for them, because the platform would otherwise reset the isolate with every request in it.
// Once no entries are left to evict, no new flight starts.

import { LIMITS } from "../../config/limits.ts";
import { type MemoryShares, sharesOf } from "../../config/runtime/platform/memory-budget.ts";
import { type Bytes, bytes, KiB } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** Chunk size for reading another node's body while memory is short: the runtime's default. */
export const MIN_READ_BYTES = 4 * KiB;
/** The fraction of the free memory that one body may hold once all flights together exceed their share. */
export const BODY_PART_OF_FREE = 1 / 16;

/** Counts memory that a flight has taken, or has returned if negative. */
export type Hold = (byteLength: number) => void;

export class FlightMemory {
  #shares: MemoryShares = sharesOf(LIMITS.memoryMiB.default);
  #evict = (): void => undefined;
  #held = 0;

  /** Sets the memory budgets of flights and of cached entries. `evict` is called whenever `excess` grows. */
  divide(shares: MemoryShares, evict: () => void): void {
    this.#shares = shares;
    this.#evict = evict;
  }

  readonly hold: Hold = (byteLength) => {
    this.#held += byteLength;
    if (byteLength > 0 && this.isCrowded) this.#evict();
  };

  get held(): Bytes {
    return bytes(this.#held);
  }

  get share(): Bytes {
    return this.#shares.flights;
  }

  /** Bytes that flights hold beyond their share. They are taken from the entries' share. */
  get excess(): Bytes {
    return bytes(Math.max(0, this.#held - this.#shares.flights));
  }

  get isCrowded(): boolean {
    return this.#held > this.#shares.flights;
  }

  /** Bytes that flights could still take, if all entries were evicted. */
  get free(): number {
    return this.#shares.flights + this.#shares.entries - this.#held;
  }

  /** Whether flights have used up their own memory budget and that of the cached entries. */
  get isFull(): boolean {
    return this.excess >= this.#shares.entries;
  }

  /**
   * How many bytes one arriving body may hold now. Unlimited while flights stay within their memory budget. Otherwise a
   * fraction of the free memory, so that memory never runs out (Choudhury and Hahne, "Dynamic queue length thresholds",
   * 1998).
   */
  get allowance(): Bytes {
    if (!this.isCrowded) return bytes(Number.POSITIVE_INFINITY);
    return bytes(Math.max(0, Math.floor(this.free * BODY_PART_OF_FREE)));
  }

  /** Size of the buffer for the next chunk of a body. Large ones take less processor time. */
  get readBytes(): Bytes {
    return bytes(Math.max(MIN_READ_BYTES, Math.min(EDGE_LIMITS.bodyReadBytes, this.allowance)));
  }

  /**
   * The buffer size for the next chunk of a large object. It exceeds `readBytes` while flights use less than half of
   * their share.
   */
  get segmentReadBytes(): Bytes {
    return 2 * this.#held < this.#shares.flights ? bytes(EDGE_LIMITS.segmentReadBytes) : this.readBytes;
  }
}

export const flightMemory = new FlightMemory();

/**
 * Counts one Durable Object's part of `flightMemory`, so that the part can be released if the platform resets the
 * object.
 */
export class ObjectMemory {
  readonly #isolate: Hold;
  #held = 0;
  /**
   * `silent`: no call of `hold` since the last `suspendIfSilent`. `suspended`: this Durable Object's bytes are left out
   * of `flightMemory`.
   */
  #state: "active" | "silent" | "suspended" | "reset" = "active";

  constructor(isolate: Hold = flightMemory.hold) {
    this.#isolate = isolate;
  }

  readonly hold: Hold = (byteLength) => {
    if (this.#state === "reset") return;
    const uncounted = this.#state === "suspended" ? this.#held : 0;
    this.#state = "active";
    this.#held += byteLength;
    this.#isolate(uncounted + byteLength);
  };

  /**
   * Subtracts this Durable Object's bytes from `flightMemory` if it was idle since the last call. The next `hold` adds
   * them back.
   */
  suspendIfSilent(): void {
    if (this.#state === "active") this.#state = "silent";
    else if (this.#state === "silent") {
      this.#state = "suspended";
      this.#isolate(-this.#held);
    }
  }

  /** Subtracts this Durable Object's bytes from `flightMemory` for good. Call it when a new instance takes over. */
  reset(): void {
    this.hold(-this.#held);
    this.#state = "reset";
  }
}
