// Makes room on a shard's full disk. Hard-purged rows go first, because nothing can serve them. Expired and soft-purged
// rows do not, since such a row may be the only copy in an outage. Then the rows that the policy ranks lowest are
// evicted (eviction-policy.ts). Both steps look at samples: ids are hashes, so consecutive rows are a random sample.
//
// **Decided: age is no reason to evict.** A library that is read in a loop would lose all its hits, and an old popular
// file would give way to a crawler's downloads.
//
// **Decided: each instance begins its samples at a different id.** A quiet shard has a new instance for every visit. If
// all began at the first id, they would replace the same few rows, and never reach the others. A new instance knows
// no earlier uses, so among files of one size its victims are random. That costs hits if such files are read in a loop
// and do not all fit. Preferring the same victims would help that loop, but keep unused files on every other site.

import type { Bytes, EpochMillis } from "../../../config/runtime/units.ts";
import type { PurgeSet, Verdict } from "../../../control-plane/purge/purge-set.ts";
import { ttlOf } from "../../http/stored-response.ts";
import type { Entry } from "../../store/entry.ts";
import { countVictim, type EvictionCounts, noEvictions } from "../../store/eviction-counts.ts";
import type { EvictionPolicy } from "./eviction-policy.ts";
import { type DiskCacheRows, entryOf, idsOfUrl, keyHashOf, parseHead } from "./row.ts";

/** The number of rows in an eviction sample, and how many of them may be evicted. */
const SAMPLED_ROWS = 64;
const EVICTED_TOGETHER = 16;
/**
 * How many samples of rows are searched for victims before a write is refused. Ignored if the policy admits every row.
 */
const SAMPLES_FOR_A_WRITE = 8;
/** After this many deleted rows, a write continues to evict only until it has freed twice the bytes that it needs. */
const DELETED_FOR_A_WRITE = SAMPLES_FOR_A_WRITE * EVICTED_TOGETHER;
/** How many rows are checked for purges at a time. Few, because each row's headers and tags must be parsed. */
const SEARCHED_ROWS = 32;

interface SizedRow {
  readonly id: number;
  readonly size: number;
}

/** What the shard knows at the time of a write. */
export interface WriteContext {
  readonly now: EpochMillis;
  readonly purges: PurgeSet | undefined;
}

export class Eviction {
  readonly #rows: DiskCacheRows;
  readonly #capacity: Bytes;
  readonly #policy: EvictionPolicy;
  /** The row id at which the next eviction sample begins. */
  #next: number;
  /**
   * The progress of the scan for purged rows: the next id, and the purge set's version at the scan's start. The first
   * scan starts mid-table and is incomplete, so it has no version.
   */
  #search: { readonly next: number; readonly version: number | undefined };
  /** The purge set's version for which all purged rows have been deleted. */
  #searchedVersion: number | undefined;
  #deletedRows = 0;
  /** The rows that were evicted or refused since this instance began. */
  readonly counts: EvictionCounts = noEvictions();

  /** `startedAt` seeds the choice of the first rows to consider for eviction. */
  constructor(rows: DiskCacheRows, capacity: Bytes, policy: EvictionPolicy, startedAt: EpochMillis) {
    this.#rows = rows;
    this.#capacity = capacity;
    this.#policy = policy;
    this.#next = idsOfUrl(`${startedAt}`).first;
    this.#search = { next: this.#next, version: undefined };
  }

  /**
   * Deletes rows until `needed` bytes are free for the new `row`. Returns whether the row fits. A disk that is far
   * above a lowered capacity shrinks over many writes, because the shard serves no request while it deletes.
   */
  makeRoomFor(row: SizedRow, needed: number, context: WriteContext): boolean {
    const before = { size: this.#rows.size, deletedRows: this.#deletedRows };
    const fits = (size: number): boolean => size + needed <= this.#capacity;
    const isDone = (): boolean => {
      const { size } = this.#rows;
      const hasDeletedMany = this.#deletedRows - before.deletedRows >= DELETED_FOR_A_WRITE;
      return fits(size) || (hasDeletedMany && before.size - size >= 2 * needed);
    };
    if (!fits(before.size) && needed <= this.#capacity) {
      this.#deleteDead(isDone, context);
      this.#evictFor(row, isDone, context);
    }
    const hasRoom = fits(this.#rows.size);
    if (hasRoom) this.#policy.used?.(keyHashOf(row.id));
    else this.counts.refused += 1;
    return hasRoom;
  }

  /**
   * Deletes hard-purged rows, and the expired files of old builds. Parsing rows is slow, so the scan pauses after `SEARCHED_ROWS` rows without a match,
   * until the next write.
   */
  #deleteDead(isDone: () => boolean, { now, purges }: WriteContext): void {
    if (purges === undefined || purges.isEmpty) return;
    while (!isDone() && this.#searchedVersion !== purges.version) {
      const sample = this.#nextHeads(purges.version);
      const dead = sample.filter(({ head }) => isDead(inspect(head, purges), now));
      for (const { id } of dead) this.#delete(id);
      this.counts.purged += dead.length;
      if (dead.length === 0 && sample.length === SEARCHED_ROWS) return;
    }
  }

  /** Returns the next rows to check for purges. */
  #nextHeads(version: number): ReturnType<DiskCacheRows["rowsIn"]> {
    const { next: first, version: beganUnder } = this.#search.next === 0 ? { next: 0, version } : this.#search;
    const sample = this.#rows.rowsFrom(first, SEARCHED_ROWS);
    const last = sample.at(-1)?.id ?? first;
    const isLast = sample.length < SEARCHED_ROWS;
    this.#search = { next: isLast ? 0 : last + 1, version: beganUnder };
    if (isLast) this.#searchedVersion = beganUnder;
    return this.#rows.rowsIn({ first, last });
  }

  #evictFor(row: SizedRow, isDone: () => boolean, context: WriteContext): void {
    const { admitsAll } = this.#policy;
    const rank = ({ id, size }: SizedRow): number => this.#policy.rankOf(keyHashOf(id), size);
    const limit = admitsAll ? Number.POSITIVE_INFINITY : rank(row);
    // If every row is admitted, each sample loses a row. So the loop ends with an empty disk at the latest.
    for (let samples = 0; !isDone() && (admitsAll || samples < SAMPLES_FOR_A_WRITE); samples += 1) {
      const sample = this.#sample().map((one) => ({ id: one.id, rank: rank(one) }));
      if (sample.length === 0) return;
      sample.sort((one, other) => one.rank - other.rank);
      for (const victim of sample.slice(0, EVICTED_TOGETHER)) {
        if (isDone() || victim.rank > limit) break;
        this.#evict(victim.id, context);
      }
    }
  }

  #evict(id: number, { now, purges }: WriteContext): void {
    const [row] = this.#rows.rowsIn({ first: id, last: id });
    const victim = row && inspect(row.head, purges);
    this.#delete(id);
    if (victim !== undefined) countVictim(this.counts, victim.entry, victim.verdict, now);
  }

  #delete(id: number): void {
    this.#rows.delete(id);
    this.#deletedRows += 1;
  }

  /**
   * Returns the next candidates for eviction. Wraps around at the table's end, so that the last rows also compete in a
   * full sample.
   */
  #sample(): readonly SizedRow[] {
    const last = this.#rows.rowsFrom(this.#next, SAMPLED_ROWS);
    const first = last.length < SAMPLED_ROWS ? this.#rows.rowsFrom(0, SAMPLED_ROWS - last.length) : [];
    const rows = [...last, ...first.filter(({ id }) => id < this.#next)];
    this.#next = (rows.at(-1)?.id ?? 0) + 1;
    return rows;
  }
}

/** Whether a row is hard-purged, or has an immutable file that may not be served any more, even in an outage. */
function isDead(row: ReturnType<typeof inspect>, now: EpochMillis): boolean {
  if (row === undefined) return false;
  const { target, response } = row.entry;
  const isExpired = ttlOf(response.freshness, now) + response.freshness.staleIfErrorFor < 0;
  return row.verdict === "hard" || (target.isImmutable === true && isExpired);
}

/** A row's entry without its body, and whether a purge has invalidated it. Undefined if the row cannot be read. */
function inspect(json: string, purges: PurgeSet | undefined): { entry: Entry; verdict: Verdict } | undefined {
  try {
    const head = parseHead(json);
    if (head === undefined) return undefined;
    const entry = entryOf(head, undefined, undefined);
    // A segment's row lacks its file's headers. Assume that the file is immutable, so that a purge which spares such
    // files deletes no segments.
    const target = entry.objectBytes === undefined ? entry.target : { ...entry.target, isImmutable: true as const };
    return { entry, verdict: purges?.verdict(target, entry.seen) ?? "alive" };
  } catch {
    return undefined;
  }
}
