// Counts the entries that each purge invalidated or marked stale in the region's shards. The count is known only if
// every shard, even an idle one, was sent this purge by itself and reported a number. Counting makes a shard scan all
// its entries, and wakes an idle one, so at most one purge a second is counted. The count is information for people,
// not part of any guarantee. Finished counts are stored in one row of the log, because the platform evicts an idle hub
// within seconds.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { covers, type Dot, formatDot, type Vector } from "../../purge/vector.ts";
import type { EventLog } from "../log/log.ts";

/**
 * The shortest time between two purges whose entries are counted: each shard scans all its entries, and idle ones
 * wake up.
 */
export const COUNT_ENTRIES_MILLIS = 1_000;
/** For how many recent purges the number of invalidated entries is kept. Each takes about 40 bytes. */
export const COUNTED_PURGES = 500;

type CountLog = Pick<EventLog, "remembered" | "remember">;
type ByShard = Readonly<Record<number, number>>;

interface Count {
  entries: number;
  /** How many immutable files the purge spared; absent unless it has `keepImmutable`. */
  spared?: number;
}

export class PurgedEntryCounts {
  readonly #shards: () => number;
  readonly #log: CountLog;
  /** Counts that still wait for some shard, by purge id, oldest first. */
  readonly #counts = new Map<string, Count & { readonly shards: Set<number> }>();
  readonly #finished: Map<string, Count>;
  #lastBegunAt: EpochMillis | undefined;
  /** The events most recently sent to the shards. `#previous` has the batch before. */
  #latest: readonly Dot[] = [];
  #previous: readonly Dot[] = [];

  /** `shards`: how many shards of the region may have stored responses. */
  constructor(shards: () => number, log: CountLog) {
    this.#shards = shards;
    this.#log = log;
    this.#finished = new Map(JSON.parse(log.remembered("purged") ?? "[]"));
  }

  /**
   * Starts counting the entries that a new purge invalidates, at most once a second. Purges that arrive together are
   * skipped, since shards would report only their sum.
   */
  begin(purges: readonly Dot[], now: EpochMillis): void {
    this.skip(purges);
    const [only, ...more] = purges;
    if (only === undefined || more.length > 0) return;
    if (this.#lastBegunAt !== undefined && now - this.#lastBegunAt < COUNT_ENTRIES_MILLIS) return;
    this.#lastBegunAt = now;
    setLatest(this.#counts, formatDot(only), { shards: new Set<number>(), entries: 0 }, COUNTED_PURGES);
  }

  /**
   * Notes that `events` go to the shards without a count of invalidated entries. This does not use up the limit of one
   * count a second.
   */
  skip(events: readonly Dot[]): void {
    [this.#previous, this.#latest] = [this.#latest, events];
  }

  /**
   * The purge whose entries a shard should count when it is updated from vector `before` to `after`; undefined if the
   * update has several purges. Events that purge nothing, such as a new token, do not matter.
   */
  counted(before: Vector, after: Vector): Dot | undefined {
    const [dot] = this.#latest;
    if (dot === undefined || !this.#counts.has(formatDot(dot))) return undefined;
    const isAlone = this.#previous.every((earlier) => covers(before, earlier));
    return isAlone && !covers(before, dot) && covers(after, dot) ? dot : undefined;
  }

  /** Adds the counts of an isolate's shards, by index. A second count of the same shard is ignored. */
  note(dot: Dot, counts: ByShard, spared?: ByShard): void {
    const count = this.#counts.get(formatDot(dot));
    if (count === undefined) return;
    for (const [shard, entries] of Object.entries(counts)) {
      if (count.shards.has(Number(shard))) continue;
      count.shards.add(Number(shard));
      count.entries += entries;
      if (spared !== undefined) count.spared = (count.spared ?? 0) + (spared[Number(shard)] ?? 0);
    }
    const { shards, ...finished } = count;
    if (shards.size < this.#shards()) return;
    this.#counts.delete(formatDot(dot));
    setLatest(this.#finished, formatDot(dot), finished, COUNTED_PURGES);
    this.#log.remember("purged", JSON.stringify([...this.#finished]));
  }

  of(dot: Dot): number | undefined {
    return this.#finished.get(formatDot(dot))?.entries;
  }

  /**
   * How many immutable files a purge with `keepImmutable` left in the cache; undefined for other purges, or if not
   * counted.
   */
  sparedBy(dot: Dot): number | undefined {
    return this.#finished.get(formatDot(dot))?.spared;
  }
}
