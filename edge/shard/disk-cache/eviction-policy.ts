// The two orders in which a full disk evicts its rows: the setting `eviction` chooses one. Both are kept in memory, because
// the platform bills every written row. So a hit writes nothing, and after a restart all rows begin as unused.

import { type Bytes, bytes } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { Frequencies } from "./frequencies.ts";

export interface EvictionPolicy {
  /** The lowest rank is evicted first. `hash` is that of the row's key, and `size` the bytes of its body. */
  rankOf(hash: number, size: number): number;
  /** Whether a new row displaces any other. Otherwise it displaces none with a higher rank, and may be refused. */
  readonly admitsAll: boolean;
  /** Notes that a key was requested or written. */
  used?(hash: number): void;
}

/** The default. As in memory (`../../store/worth.ts`), a row ranks higher if it is popular and small. */
export const byFrequency = (frequencies: Frequencies): EvictionPolicy => ({
  rankOf: (hash, size) => (frequencies.of(hash) + 1) * Math.max(1, size) ** -SHARD_LIMITS.sizeExponent,
  admitsAll: false,
});

/** Enough for about 100,000 keys. With more, the order among the oldest becomes random. */
const RECENCY_SLOTS = 2 ** 18;

/** Least recently used. Each key has two slots, which it shares with other keys, so it may seem more recent than it is. */
export class ByRecency implements EvictionPolicy {
  readonly admitsAll = true;
  /** The number of each slot's last use, modulo 2^32. */
  readonly #lastUses = new Uint32Array(RECENCY_SLOTS);
  #uses = 0;

  /** The memory that the order takes. */
  get bytes(): Bytes {
    return bytes(this.#lastUses.byteLength);
  }

  used(hash: number): void {
    this.#uses += 1;
    for (const slot of slotsOf(hash)) this.#lastUses[slot] = this.#uses;
  }

  rankOf(hash: number): number {
    const usesSince = slotsOf(hash).map((slot) => (this.#uses - (this.#lastUses[slot] ?? 0)) >>> 0);
    return -Math.max(...usesSince);
  }
}

/** The low and the high half of the hash are independent. */
const slotsOf = (hash: number): readonly number[] => [hash % RECENCY_SLOTS, Math.floor(hash / 2 ** 26) % RECENCY_SLOTS];
