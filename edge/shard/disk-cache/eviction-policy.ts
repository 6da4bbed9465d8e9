// The two orders in which a full disk evicts its rows: the setting `eviction` chooses one. Both orders are held in
// memory, because the platform bills every written row. So a hit writes nothing, and after a restart all rows begin as
// unused.
// A large file's segments are not recognised as purged after a purge of tags or one with `keepImmutable`, so the policy
// ranks them like any other row.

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

/**
 * The size of the table of last uses: enough for about 100,000 keys. With more keys, the order among the oldest becomes
 * random.
 */
const RECENCY_SLOTS = 2 ** 18;

/**
 * Evicts the least recently used row. Last uses are kept in a hash table, so a collision may make a key seem too
 * recent.
 */
export class ByRecency implements EvictionPolicy {
  readonly admitsAll = true;
  /** A table, indexed by key hash, with the sequence number of the last use, modulo 2^32. */
  readonly #lastUses = new Uint32Array(RECENCY_SLOTS);
  #uses = 0;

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

/** A key's two indexes in the table of last uses, from independent halves of its hash. */
const slotsOf = (hash: number): readonly number[] => [hash % RECENCY_SLOTS, Math.floor(hash / 2 ** 26) % RECENCY_SLOTS];
