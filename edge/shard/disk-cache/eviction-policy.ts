// The two orders in which a full disk evicts its rows: the setting `eviction` chooses one. Both orders are held in
// memory, because the platform bills every written row. So a hit writes nothing, and after a restart all rows begin as
// unused.

import { type Bytes, bytes } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { Frequencies } from "./frequencies.ts";

export interface EvictionPolicy {
  /** A row's rank. The lowest is evicted first. `hash`: of the row's key. `size`: the bytes of its body. */
  rankOf(hash: number, size: number): number;
  /** Whether a new row may displace any row. If not, it displaces no row with a higher rank, and may be refused. */
  readonly admitsAll: boolean;
  /** Notes that a key was requested or written. */
  used?(hash: number): void;
}

/** The default policy. As in memory (`../../store/worth.ts`), a row ranks higher if it is popular and small. */
export const byFrequency = (frequencies: Frequencies): EvictionPolicy => ({
  rankOf: (hash, size) => (frequencies.of(hash) + 1) * Math.max(1, size) ** -SHARD_LIMITS.sizeExponent,
  admitsAll: false,
});

/** Enough slots for about 100,000 keys. With more keys, the order among the oldest becomes random. */
const RECENCY_SLOTS = 2 ** 18;

/** Evicts the least recently used row. A key shares its two slots with other keys, so it may seem too recent. */
export class ByRecency implements EvictionPolicy {
  readonly admitsAll = true;
  /** The sequence number of each slot's last use, modulo 2^32. */
  readonly #lastUses = new Uint32Array(RECENCY_SLOTS);
  #uses = 0;

  /** The memory that this policy occupies. */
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

/** A key's two slots. The low and the high half of the hash are independent. */
const slotsOf = (hash: number): readonly number[] => [hash % RECENCY_SLOTS, Math.floor(hash / 2 ** 26) % RECENCY_SLOTS];
