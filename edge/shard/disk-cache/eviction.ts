// Evicts rows when a shard's disk is full. As in memory (`../../store/worth.ts`), a row is worth more if it is popular
// and small, and the least valuable of a random sample are deleted. Ids are hashes, so consecutive rows are such a
// sample.

import type { Bytes } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { Frequencies } from "./frequencies.ts";
import { type DiskCacheRows, keyHashOf } from "./row.ts";

/** The rows in a sample, the most that are evicted from it, and the most samples for one write. */
const DISK_CACHE_SAMPLED_ROWS = 64;
const DISK_CACHE_EVICTED_TOGETHER = 16;
const DISK_CACHE_EVICTION_ROUNDS = 8;

/** `size`: bytes of the body. */
interface SizedRow {
  readonly id: number;
  readonly size: number;
}

export class Eviction {
  readonly #rows: DiskCacheRows;
  readonly #capacity: Bytes;
  readonly #frequencies: Frequencies;
  /** The id after the last sample. */
  #next = 0;
  evicted = 0;

  constructor(rows: DiskCacheRows, capacity: Bytes, frequencies: Frequencies) {
    this.#rows = rows;
    this.#capacity = capacity;
    this.#frequencies = frequencies;
  }

  /** Evicts rows that are worth less than the new one until `needed` bytes are free. Returns whether they are. */
  makeRoomFor(row: SizedRow, needed: number): boolean {
    if (needed > this.#capacity) return false;
    const fits = (): boolean => this.#rows.size + needed <= this.#capacity;
    const worth = this.#worthOf(row);
    for (let round = 0; round < DISK_CACHE_EVICTION_ROUNDS && !fits(); round += 1) {
      const sample = this.#sample().map((one) => ({ id: one.id, worth: this.#worthOf(one) }));
      sample.sort((one, other) => one.worth - other.worth);
      for (const { id, worth: min } of sample.slice(0, DISK_CACHE_EVICTED_TOGETHER)) {
        if (fits() || min > worth) break;
        this.#rows.delete(id);
        this.evicted += 1;
      }
    }
    return fits();
  }

  #worthOf({ id, size }: SizedRow): number {
    return (this.#frequencies.of(keyHashOf(id)) + 1) * Math.max(1, size) ** -SHARD_LIMITS.sizeExponent;
  }

  #sample(): readonly SizedRow[] {
    const next = this.#rows.rowsFrom(this.#next, DISK_CACHE_SAMPLED_ROWS);
    const rows = next.length > 0 ? next : this.#rows.rowsFrom(0, DISK_CACHE_SAMPLED_ROWS);
    this.#next = (rows.at(-1)?.id ?? 0) + 1;
    return rows;
  }
}
