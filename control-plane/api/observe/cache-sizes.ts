// Decides whether caches are large enough, in the same words for `status` and the dashboard. A cache that loses fresh
// responses is too small. One that loses only expired responses would gain nothing from more room, but may from longer
// TTLs. Shards may share their memory, so a region's usage is that of its fullest shard, never a sum.

import { LIMITS } from "../../../config/limits.ts";
import { sharesOf } from "../../../config/runtime/platform/memory-budget.ts";
import { MiB } from "../../../config/runtime/units.ts";
import type { Evictions, RegionCaches, ShardCache } from "./caches-schema.ts";

/**
 * A cache is too small if at least this share of what it evicted or rejected was fresh. A few fresh victims are normal,
 * because no eviction policy prefers expired ones.
 */
const MIN_FRESH_SHARE = 0.1;
/** A cache that is this full is listed even if it has evicted nothing. */
const NEARLY_FULL = 0.9;
/**
 * The minimum gain in cache capacity for advising a higher `memoryMiB`. The default setting must never qualify. Its
 * cache is 2.5 MiB below the maximum, and may lend out another 9 MiB.
 */
const MIN_MEMORY_GAIN = 12 * MiB;

/** One kind of cache in one region, with its recent evictions. */
export interface CacheRow extends Evictions {
  readonly region: string;
  readonly cache: "memory" | "disk" | "edge";
  /** How full the fullest shard is. Absent for edges, and if no shard has reported it. */
  readonly fill: { readonly usedBytes: number; readonly capacityBytes: number; readonly ratio: number } | undefined;
  readonly verdict: "too small" | "TTLs end first" | "large enough";
}

/**
 * A row for each cache of a region. `shards` is the current number of shards, if known; removed shards are left out.
 */
export function cacheRowsOf(region: string, caches: RegionCaches | undefined, shards = Infinity): readonly CacheRow[] {
  if (caches === undefined) return [];
  const serving = caches.shards.filter(({ shard }) => shard < shards);
  const parts: readonly (readonly [CacheRow["cache"], readonly ShardCache[]])[] = [
    ["memory", serving.map(({ memory }) => memory)],
    ["disk", serving.flatMap(({ disk }) => disk ?? [])],
    ["edge", [caches.edge]],
  ];
  return parts.flatMap(([cache, own]) => {
    if (own.length === 0) return [];
    const sum = (name: keyof Evictions): number => own.reduce((total, { recent }) => total + recent[name], 0);
    const counts = {
      evictedFresh: sum("evictedFresh"),
      evictedExpired: sum("evictedExpired"),
      refused: sum("refused"),
    };
    const [fill] = own.flatMap((one) => fillOf(one) ?? []).sort((a, b) => b.ratio - a.ratio);
    return { region, cache, fill, ...counts, verdict: verdictOf(counts) };
  });
}

/** How full a shard's cache is; undefined if the shard has not reported its size. */
export function fillOf({ usedBytes, capacityBytes }: ShardCache): CacheRow["fill"] {
  if (usedBytes === undefined || capacityBytes === undefined) return undefined;
  return { usedBytes, capacityBytes, ratio: capacityBytes > 0 ? Math.min(1, usedBytes / capacityBytes) : 1 };
}

function verdictOf({ evictedFresh, evictedExpired, refused }: Evictions): CacheRow["verdict"] {
  const lost = evictedFresh + refused;
  if (lost + evictedExpired === 0) return "large enough";
  return lost >= MIN_FRESH_SHARE * (lost + evictedExpired) ? "too small" : "TTLs end first";
}

/**
 * Whether a cache's lack of room causes extra fetches: true for a disk cache that is too small, or for memory that is
 * too small and has no disk cache behind it.
 */
export function costsFetches({ region, cache, verdict }: CacheRow, rows: readonly CacheRow[]): boolean {
  if (verdict !== "too small" || cache === "edge") return false;
  return cache === "disk" || !rows.some((row) => row.region === region && row.cache === "disk");
}

export interface NotableCaches {
  /** The caches that evict or are nearly full, the undersized ones first. */
  readonly rows: readonly CacheRow[];
  /** A sentence about the caches that are not in `rows`, if there are any. */
  readonly rest: string | undefined;
}

export function notableCaches(all: readonly CacheRow[]): NotableCaches {
  const rows = all
    .filter(({ verdict, fill }) => verdict !== "large enough" || (fill?.ratio ?? 0) >= NEARLY_FULL)
    .sort((a, b) => Number(b.verdict === "too small") - Number(a.verdict === "too small"));
  const others = all.length - rows.length;
  if (others === 0) return { rows, rest: undefined };
  const subject = others === 1 ? "cache is" : `${others} caches are`;
  return { rows, rest: `The ${rows.length > 0 ? "other " : ""}${subject} large enough.` };
}

/**
 * Whether raising `memoryMiB` is worthwhile. It checks the largest capacity that any region reports, because all share
 * the setting, and a capacity can shrink temporarily.
 */
function canMemoryGrow(rows: readonly CacheRow[]): boolean {
  const capacities = rows.flatMap(({ cache, fill }) => (cache === "memory" && fill ? fill.capacityBytes : []));
  return capacities.length > 0 && sharesOf(LIMITS.memoryMiB.max).entries - Math.max(...capacities) >= MIN_MEMORY_GAIN;
}

/** Advice on cache sizes, with the names of settings in backticks. */
export interface CacheAdvice {
  readonly text: string;
  readonly isWarning: boolean;
}

/** One piece of advice for each kind of shortage, with the regions that have it. `rows` are all caches. */
export function cacheAdvice(rows: readonly CacheRow[]): readonly CacheAdvice[] {
  const raiseMemory = canMemoryGrow(rows) ? `raise \`memoryMiB\` to ${LIMITS.memoryMiB.max}` : undefined;
  const [orMemory, forMore] = raiseMemory ? [`, or ${raiseMemory}`, ` To keep more, ${raiseMemory}.`] : ["", ""];
  const advice = (matches: (row: CacheRow) => boolean, isWarning: boolean, text: (where: string) => string) => {
    const regions = new Set(rows.filter(matches).map(({ region }) => region));
    return regions.size === 0 ? [] : [{ text: text([...regions].join(", ")), isWarning }];
  };
  const isSmall = (row: CacheRow, cache: CacheRow["cache"]): boolean =>
    row.cache === cache && row.verdict === "too small";
  return [
    ...advice(
      (row) => isSmall(row, "disk"),
      true,
      (where) => `The disk cache is too small in ${where}. Raise \`shelfMiB\`, or add shards.`,
    ),
    ...advice(
      (row) => isSmall(row, "memory") && costsFetches(row, rows),
      true,
      (where) => `Memory is too small in ${where}. Add a disk cache with \`shelfMiB\`${orMemory}.`,
    ),
    ...advice(
      (row) => isSmall(row, "memory") && !costsFetches(row, rows),
      false,
      (where) => `Memory is too small in ${where}, but the disk is behind it.${forMore}`,
    ),
    ...advice(
      (row) => isSmall(row, "edge"),
      false,
      (where) => `Edges have no room for all copies from ${where}. Their size is fixed, and shards serve the rest.`,
    ),
    ...advice(
      (row) => row.cache !== "edge" && row.verdict === "TTLs end first",
      false,
      (where) => `In ${where}, most evicted responses had expired. For more hits, raise their \`ttl\`, not the size.`,
    ),
  ];
}
