// Stores scouts' results on disk, as *notes*. On a quiet site, a shard loses its memory between two visits of /about.
// Every visitor would then be the first, and the page would never be cached. A lost note only costs one more scout.
//
// Notes are rows with negative ids, which lookups and eviction skip. They have a fixed number of slots, chosen by hash.

import { hash32, shortHash } from "../../../config/runtime/hash.ts";
import { TokenBucket } from "../../../config/runtime/time/token-bucket.ts";
import { type Bytes, type EpochMillis, KiB } from "../../../config/runtime/units.ts";
import type { ScoutNote } from "../../sharing/predictor.ts";
import type { DiskCacheRow, DiskCacheRows } from "./row.ts";

const MAX_NOTES = 16_384;
/** The size limit of a scout's saved result. Usually it has about 400 characters, and more with many tags. */
const NOTE_BYTES = 4 * KiB;
/** The largest share of the disk that scouts' results may occupy. */
const SHARE_OF_DISK = 1 / 16;
/**
 * The rate limit for writing scouts' results, because rows are billed. A busier shard stays running, and so keeps the
 * results in memory.
 */
export const NOTE_RATE = { burst: 100, perSecond: 0.05 } as const;
/** A scout's saved result expires after a week, because the page has probably changed by then. */
export const NOTE_MILLIS = 7 * 86_400_000;

/** The JSON in `DiskCacheRow.head`. */
interface NoteHead {
  readonly keyHash: string;
  readonly at: EpochMillis;
  readonly note: ScoutNote;
}

export class ScoutNotes {
  readonly #rows: DiskCacheRows;
  readonly #slots: number;
  /** By id, the rows that wait for the disk cache's next batch. */
  readonly #unwritten = new Map<number, DiskCacheRow>();
  readonly #budget = new TokenBucket(NOTE_RATE);

  constructor(rows: DiskCacheRows, capacity: Bytes) {
    this.#rows = rows;
    this.#slots = Math.min(MAX_NOTES, Math.ceil((capacity * SHARE_OF_DISK) / NOTE_BYTES));
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0;
  }

  /** Queues a scout's result for the disk's next batch. Returns whether it will be written. */
  offer(key: string, note: ScoutNote, now: EpochMillis): boolean {
    const head = JSON.stringify({ keyHash: shortHash(key), at: now, note } satisfies NoteHead);
    if (head.length > NOTE_BYTES) return false;
    if (!this.#budget.take(now)) return false;
    const id = this.#idOf(key);
    this.#unwritten.set(id, { id, head, body: undefined });
    return true;
  }

  /** Cancels the queued disk write of a scout's result, once the key's response is cached. */
  withdraw(key: string): void {
    this.#unwritten.delete(this.#idOf(key));
  }

  takeUnwritten(): DiskCacheRow[] {
    const rows = [...this.#unwritten.values()];
    this.#unwritten.clear();
    return rows;
  }

  /** A scout's unexpired result for a key, if any. Throws if its row cannot be read. */
  find(key: string, now: EpochMillis): ScoutNote | undefined {
    const id = this.#idOf(key);
    const [row] = this.#rows.rowsIn({ first: id, last: id });
    if (row === undefined) return undefined;
    const { keyHash, at, note } = JSON.parse(row.head) as NoteHead;
    return keyHash === shortHash(key) && now - at < NOTE_MILLIS ? note : undefined;
  }

  #idOf(key: string): number {
    return -1 - (hash32(key) % this.#slots);
  }
}
