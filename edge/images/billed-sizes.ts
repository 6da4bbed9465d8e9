// Counts the transformations that Cloudflare bills, against a shard's daily limit. A list of widths does not bound the
// bill, because an origin may have any number of pictures. The same bytes in the same size are billed once in a calendar
// month (Cloudflare's changelog, 2026-07-01), so a repeat is not counted. All is on disk: an idle shard loses its memory.
// The count is raised before the service is called, so concurrent calls and restarts cannot exceed the limit.

import { hash32 } from "../../config/runtime/hash.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";

const DAY_MILLIS = 86_400_000;
const COUNT_KEY = "transformations";
/** The number of disk rows that record which renditions were paid for. Each month reuses them. */
const ROWS = 4_096;
/**
 * The maximum number of paid renditions in one disk row; the oldest is forgotten, and counts again if repeated. All
 * rows together hold eight months of renditions at the default limit.
 */
const MAX_SIZES_IN_ROW = 64;

/** A shard's durable keys and values. */
export interface Disk {
  get(key: string): unknown;
  put(key: string, value: unknown): void;
}

/** Reports the outcome of a charged call; `refused` refunds it. A call that is never reported stays counted. */
type ReportOutcome = (outcome: "made" | "refused") => void;

const rowKeyOf = (size: string): string => `billed-sizes:${hash32(size) % ROWS}`;

export class BilledSizes {
  readonly #disk: Disk;
  readonly #now: () => EpochMillis;

  constructor(disk: Disk, now: () => EpochMillis) {
    this.#disk = disk;
    this.#now = now;
  }

  /**
   * Counts a transformation against the daily limit; undefined if it would exceed `perDay`. `size` is a digest of the
   * image and the parameters.
   */
  charge(size: string, perDay: number): ReportOutcome | undefined {
    if (perDay === 0) return undefined;
    const month = new Date(this.#now()).toISOString().slice(0, "2026-07".length);
    if (this.#rowOf(size, month).includes(size)) return () => undefined;
    const { day, count } = this.#today();
    if (count >= perDay) return undefined;
    this.#disk.put(COUNT_KEY, { day, count: count + 1 });
    return (outcome) => {
      const row = this.#rowOf(size, month);
      // Also refund the charge if a concurrent call has paid for the same rendition.
      const isFree = outcome === "refused" || row.includes(size);
      if (isFree) this.#refund(day);
      else this.#disk.put(rowKeyOf(size), { month, sizes: [...row, size].slice(-MAX_SIZES_IN_ROW) });
    };
  }

  #refund(chargedDay: number): void {
    const { day, count } = this.#today();
    if (day === chargedDay) this.#disk.put(COUNT_KEY, { day, count: count - 1 });
  }

  #rowOf(size: string, month: string): readonly string[] {
    const stored = this.#disk.get(rowKeyOf(size)) as { month: string; sizes: string[] } | undefined;
    return stored?.month === month ? stored.sizes : [];
  }

  #today(): { readonly day: number; readonly count: number } {
    const day = Math.floor(this.#now() / DAY_MILLIS);
    const stored = this.#disk.get(COUNT_KEY) as { day: number; count: number } | undefined;
    return stored?.day === day ? stored : { day, count: 0 };
  }
}
