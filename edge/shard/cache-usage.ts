// Reports how full the memory and the disks of an isolate's shards are, and how many responses the shards have evicted.
// A request only marks its shard as requested. The figures are read when metrics are pushed to the meter anyway, so
// they cause no request and no timer. Shards in one isolate share its memory, and one shard's response evicts
// another's. So each report also covers the other shards in the isolate.

import { CACHE_METRICS } from "../../config/runtime/metrics/cache-metrics.ts";
import type { Counters } from "../../config/runtime/metrics/counters.ts";
import type { Bytes, EpochMillis } from "../../config/runtime/units.ts";
import type { EntryStore } from "../store/entries.ts";
import { type EvictionCounts, noEvictions } from "../store/eviction-counts.ts";

/**
 * How long after a shard's last request this isolate still reports the shard's memory usage. A shard that was silent
 * for longer may run in another isolate, whose figures must not be overwritten from here.
 */
export const NEIGHBOUR_MILLIS = 900_000;
/** The maximum number of metric series that one shard's report adds to the counters. */
const SERIES_OF_SHARD = 14;
/**
 * How many of a region's shards report their usage and evictions. The series of all 256 shards would fill the region's
 * meter, which then drops the series of requests. The ring spreads keys evenly, so these shards represent the rest.
 */
export const SAMPLED_SHARDS = 64;

/**
 * The usage of a shard's disk. Only the shard's own Durable Object may read the database, so that object leaves these
 * figures for the isolate's other shards to report.
 */
export interface DiskUsage {
  size: { readonly used: Bytes; readonly capacity: Bytes } | undefined;
  /** Rows written since the last report. `evictions` covers the same period. */
  written: number;
  evictions: EvictionCounts;
}

/** One shard's usage of memory and disk. The figures outlive the shard's Durable Object. */
export class ShardUsage {
  /** Whether the shard has responded to a request since the last report. */
  isRequested = false;
  /** How many of this shard's responses the memory store has evicted or refused since the last report. */
  memory: EvictionCounts = noEvictions();
  readonly disk: DiskUsage = { size: undefined, written: 0, evictions: noEvictions() };
  readonly #name: string;
  readonly #shard: string;
  readonly #isSampled: boolean;
  #requestedAt = Number.NEGATIVE_INFINITY;
  #reportedHeld = { entries: 0, bytes: 0 };

  constructor(name: string, index: number) {
    this.#name = name;
    this.#shard = String(index);
    this.#isSampled = index < SAMPLED_SHARDS;
  }

  /**
   * Adds the shard's evictions and disk writes to `counters`, and sets its usage gauges if it was active recently or
   * its usage has changed.
   */
  report(counters: Counters, store: EntryStore, now: EpochMillis): void {
    const labels = { shard: this.#shard };
    const { isRequested, disk } = this;
    if (isRequested) this.#requestedAt = now;
    const held = store.heldBy(this.#name);
    const hasChanged = held.entries !== this.#reportedHeld.entries || held.bytes !== this.#reportedHeld.bytes;
    if (isRequested || hasChanged) {
      counters.set("meridian_shard_entries", labels, held.entries);
      counters.set("meridian_shard_bytes", labels, held.bytes);
    }
    if (this.#isSampled && (hasChanged || now - this.#requestedAt <= NEIGHBOUR_MILLIS)) {
      counters.set(CACHE_METRICS.memory.used, labels, store.held.bytes);
      counters.set(CACHE_METRICS.memory.capacity, labels, store.capacity);
    }
    const hasDiskChanged = disk.written > 0 || Object.values(disk.evictions).some((count) => count > 0);
    if (disk.size !== undefined && (isRequested || hasDiskChanged)) {
      counters.set(CACHE_METRICS.disk.used, labels, disk.size.used);
      if (this.#isSampled) counters.set(CACHE_METRICS.disk.capacity, labels, disk.size.capacity);
    }
    counters.count("meridian_shelf_rows_total", { change: "written" }, disk.written);
    // This metric shows billed rows, so it includes purged rows that were deleted to make room.
    const { fresh, expired, purged } = disk.evictions;
    counters.count("meridian_shelf_rows_total", { change: "evicted" }, fresh + expired + purged);
    this.#count(counters, "memory", this.memory);
    this.#count(counters, "disk", disk.evictions);
    this.isRequested = false;
    this.#reportedHeld = held;
    this.memory = noEvictions();
    disk.written = 0;
    disk.evictions = noEvictions();
  }

  #count(counters: Counters, cache: "memory" | "disk", { fresh, expired, refused }: EvictionCounts): void {
    if (!this.#isSampled) return;
    const { evictions, refusals } = CACHE_METRICS[cache];
    const shard = this.#shard;
    counters.count(evictions, { shard, freshness: "fresh" }, fresh);
    counters.count(evictions, { shard, freshness: "expired" }, expired);
    counters.count(refusals, { shard }, refused);
  }
}

/**
 * Adds the usage of a region's shards to `counters`. An idle isolate adds nothing, so that it sends no metrics.
 * Reported shards move to the end of `shards`, so any that did not fit go first next time.
 */
export function reportUsage(
  shards: Map<string, ShardUsage>,
  counters: Counters,
  store: EntryStore,
  now: EpochMillis,
): void {
  if (!counters.dirty && ![...shards.values()].some(({ isRequested }) => isRequested)) return;
  // The store shrinks when flights, for example, need its memory. They may have grown since the last request.
  store.evict();
  for (const [name, usage] of [...shards]) {
    if (counters.room < SERIES_OF_SHARD) return;
    usage.report(counters, store, now);
    shards.delete(name);
    shards.set(name, usage);
  }
}
