// Estimates how often each key was requested recently, with a count-min sketch whose counts are halved periodically, as
// in TinyLFU (Einziger, Friedman and Manes 2017). Keys share counters, so an estimate may be too high. That costs a
// write or an eviction, never a wrong response.

/** The sketch's counters take one byte each. This many are enough for 100,000 keys. */
const FREQUENCY_COUNTERS = 2 ** 18;
const MAX = 255;

export class Frequencies {
  readonly #counters: Uint8Array;
  #added = 0;

  /** `counters`: how many counters of one byte the sketch has. Must be a power of two. */
  constructor(counters: number = FREQUENCY_COUNTERS) {
    this.#counters = new Uint8Array(counters);
  }

  /** Counts a request for a key with this hash, an integer up to 2^52. */
  add(hash: number): void {
    const [first, second] = this.#slotsOf(hash);
    const count = Math.min(MAX, this.of(hash) + 1);
    // Conservative update: a counter that another key has already raised further stays as it is.
    this.#counters[first] = Math.max(this.#counters[first] ?? 0, count);
    this.#counters[second] = Math.max(this.#counters[second] ?? 0, count);
    this.#added += 1;
    if (this.#added * 2 < this.#counters.length) return;
    this.#added = 0;
    for (const [slot, counter] of this.#counters.entries()) this.#counters[slot] = counter >> 1;
  }

  /** The estimated number of recent requests for a key with this hash, from 0 to 255. */
  of(hash: number): number {
    const [first, second] = this.#slotsOf(hash);
    return Math.min(this.#counters[first] ?? 0, this.#counters[second] ?? 0);
  }

  /** A key's two counters. The low and the high half of the hash are independent. */
  #slotsOf(hash: number): readonly [number, number] {
    return [hash % this.#counters.length, Math.floor(hash / 2 ** 26) % this.#counters.length];
  }
}
