// An immutable map from 32-bit hashes to their greatest counters, in eight bytes each. A `Map` would take several times
// that, and a hub would have to fill it at every start. This is one sorted array, which is stored and sent as it is:
// in base64, and little-endian like every machine that runs workerd.

/** The size of one hash with its counter. */
export const HASH_BYTES = 8;
/** The greatest counter that fits. */
export const MAX_COUNTER = 2 ** 32 - 1;

export class HashCounters {
  static readonly EMPTY: HashCounters = new HashCounters(new Uint32Array());

  /** Alternating hashes and counters, sorted by hash. */
  readonly #pairs: Uint32Array;

  private constructor(pairs: Uint32Array) {
    this.#pairs = pairs;
  }

  static of(counters: ReadonlyMap<number, number>): HashCounters {
    const hashes = [...Uint32Array.from(counters.keys()).sort()];
    return new HashCounters(Uint32Array.from(hashes.flatMap((hash) => [hash, counters.get(hash) as number])));
  }

  static decode(text: string): HashCounters {
    return new HashCounters(new Uint32Array(Uint8Array.fromBase64(text).buffer));
  }

  encode(): string {
    return new Uint8Array(this.#pairs.buffer).toBase64();
  }

  get size(): number {
    return this.#pairs.length / 2;
  }

  /** The counter of a hash; 0 if it is absent. */
  get(hash: number): number {
    let [low, high] = [0, this.size];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#hashAt(middle) < hash) low = middle + 1;
      else high = middle;
    }
    return this.#hashAt(low) === hash ? this.#counterAt(low) : 0;
  }

  /** Merges two maps. A hash in both gets the greater counter. */
  join(other: HashCounters): HashCounters {
    if (this.size === 0) return other;
    const pairs = new Uint32Array(2 * (this.size + other.size));
    let end = 0;
    for (let here = 0, there = 0; here < this.size || there < other.size;) {
      const hash = Math.min(this.#hashAt(here), other.#hashAt(there));
      const ours = this.#hashAt(here) === hash ? this.#counterAt(here++) : 0;
      const theirs = other.#hashAt(there) === hash ? other.#counterAt(there++) : 0;
      pairs[end++] = hash;
      // mutant: a-hash-keeps-its-first-counter, with ours || theirs
      pairs[end++] = Math.max(ours, theirs);
    }
    return new HashCounters(end === pairs.length ? pairs : pairs.slice(0, end));
  }

  /** A map of only the hashes whose counter exceeds `counter`. */
  beyond(counter: number): HashCounters {
    let remaining = 0;
    for (let index = 0; index < this.size; index++) if (this.#counterAt(index) > counter) remaining++;
    if (remaining === this.size) return this;
    const pairs = new Uint32Array(2 * remaining);
    for (let index = 0, end = 0; end < pairs.length; index++) {
      if (this.#counterAt(index) <= counter) continue;
      pairs[end++] = this.#hashAt(index);
      pairs[end++] = this.#counterAt(index);
    }
    return new HashCounters(pairs);
  }

  /** The hash at an index; infinity past the end. */
  #hashAt(index: number): number {
    return index < this.size ? (this.#pairs[2 * index] as number) : Number.POSITIVE_INFINITY;
  }

  #counterAt(index: number): number {
    return this.#pairs[2 * index + 1] as number;
  }
}
