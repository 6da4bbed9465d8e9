// What a meter remembers about the size of caches: recent evictions, and the disks' gauges. Counters cover the meter's
// whole life, so only recent evictions show whether a cache is too small today. A disk outlives isolates, so its
// gauges stay through a restart and while its shard is quiet.

import { CACHE_METRICS, isCacheSeries } from "../../config/runtime/metrics/cache-metrics.ts";
import {
  type EvictionSpan,
  type Measurements,
  parseSeriesKey,
  type SeriesKey,
  seriesKey,
} from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

const SPAN_MILLIS = 300_000;
/** Evictions count as recent if their five-minute interval began within this time. */
export const RECENT_EVICTIONS_MILLIS = 3 * SPAN_MILLIS;
/** How long a silent shard's disk gauges are kept. After a week, the shard has probably been removed. */
export const DISK_GAUGE_MILLIS = 7 * 86_400_000;

export const recentEvictions = (spans: readonly EvictionSpan[], now: EpochMillis): readonly EvictionSpan[] =>
  spans.filter(({ at }) => now - at < RECENT_EVICTIONS_MILLIS);

/**
 * Adds newly reported evictions to the current interval. Series that the meter has dropped (not in `accepted`) are
 * skipped, so its limit on series applies here too.
 */
export function addEvictions(
  before: readonly EvictionSpan[],
  added: Measurements["counters"],
  accepted: Measurements["counters"],
  now: EpochMillis,
): readonly EvictionSpan[] {
  const spans = recentEvictions(before, now);
  const own = Object.entries(added).filter(([key, by]) => by > 0 && isCacheSeries(key) && key in accepted);
  if (own.length === 0) return spans;
  const at = epochMillis(now - (now % SPAN_MILLIS));
  const open = spans.find((span) => span.at === at);
  const counters = { ...open?.counters };
  for (const [key, by] of own) counters[key] = (counters[key] ?? 0) + by;
  return [...spans.filter((span) => span !== open), { at, counters }];
}

export function isDiskGauge(key: SeriesKey): boolean {
  const name = parseSeriesKey(key)?.name;
  return name === CACHE_METRICS.disk.used || name === CACHE_METRICS.disk.capacity;
}

/** The gauges that are still true after a restart: those of disks whose capacity is still `diskBytes`. */
export function lastingGauges(gauges: Measurements["gauges"], diskBytes: number): Record<SeriesKey, number> {
  const capacityOf = (key: SeriesKey): number | undefined =>
    gauges[seriesKey(CACHE_METRICS.disk.capacity, parseSeriesKey(key)?.labels ?? {})];
  return Object.fromEntries(
    Object.entries(gauges).filter(([key]) => isDiskGauge(key) && capacityOf(key) === diskBytes),
  );
}
