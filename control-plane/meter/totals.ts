// Merges measurements: counters and distributions are summed, a gauge takes the later value. For counters the order
// does not matter. The number of series is bounded; dropped updates are counted, so that missing series can be noticed.

import {
  type Distribution,
  type Measurements,
  parseSeriesKey,
  type SeriesKey,
  seriesKey,
} from "../../config/runtime/metrics/counters.ts";
import { metricOf, TIME_BUCKETS } from "../../config/runtime/metrics/metric-catalogue.ts";
import { isRouteCost } from "./route-costs.ts";

/**
 * The maximum number of metric series in one meter: as many as fit into one stored value of 2 MB, with room to spare.
 */
export const METER_SERIES = 4_096;
/** The share of a meter's series that may be histograms, which are larger. */
const HISTOGRAM_SHARE = 1 / 32;

export interface Totals extends Measurements {
  readonly counters: Record<SeriesKey, number>;
  readonly distributions: Record<SeriesKey, Distribution>;
  readonly gauges: Record<SeriesKey, number>;
}

const DROPPED = seriesKey("meridian_metric_updates_dropped_total", {});

export const emptyTotals = (): Totals => ({ counters: {}, distributions: {}, gauges: {} });

/**
 * Adds `deltas` to `totals`, in place. It drops and counts series of an unknown name or kind (a newer script may push
 * to an older meter), values that are not finite, and series beyond `max`. The routes' costs give way to other series,
 * which canaries and alerts need.
 */
export function addTo(totals: Totals, deltas: Measurements, max: number = METER_SERIES): void {
  let series = seriesIn(totals);
  let dropped = 0;
  const costs = Object.keys(totals.counters).filter(isRouteCost);
  const makeRoom = (): void => {
    for (const key of costs.splice(0, series - max + 1)) {
      delete totals.counters[key];
      series -= 1;
    }
  };
  // Keys are foreign input, so inherited properties must not match.
  const admits = (map: object, key: SeriesKey, kind: "counter" | "histogram" | "gauge"): boolean => {
    if (Object.hasOwn(map, key)) return true;
    const name = parseSeriesKey(key)?.name;
    if (name === undefined || metricOf(name).kind !== kind) return false;
    if (kind === "histogram" && Object.keys(map).length >= max * HISTOGRAM_SHARE) return false;
    if (series >= max && !isRouteCost(key)) makeRoom();
    if (series >= max) return false;
    if (isRouteCost(key)) costs.push(key);
    series += 1;
    return true;
  };
  for (const [key, value] of Object.entries(deltas.counters)) {
    if (!(value >= 0 && Number.isFinite(value)) || !admits(totals.counters, key, "counter")) dropped += 1;
    else totals.counters[key] = (totals.counters[key] ?? 0) + value;
  }
  for (const [key, value] of Object.entries(deltas.distributions)) {
    if (!isDistribution(value) || !admits(totals.distributions, key, "histogram")) dropped += 1;
    else totals.distributions[key] = addDistributions(totals.distributions[key], value);
  }
  for (const [key, value] of Object.entries(deltas.gauges)) {
    if (!Number.isFinite(value) || !admits(totals.gauges, key, "gauge")) dropped += 1;
    else totals.gauges[key] = value;
  }
  if (dropped > 0) totals.counters[DROPPED] = (totals.counters[DROPPED] ?? 0) + dropped;
}

/**
 * The sum of several regions' totals, without a limit on series. Gauges of the same series are added, since each region
 * has its own.
 */
export function mergeTotals(parts: readonly Measurements[]): Totals {
  const merged = emptyTotals();
  for (const part of parts) {
    addTo(merged, { ...part, gauges: {} }, Number.POSITIVE_INFINITY);
    for (const [key, value] of Object.entries(part.gauges)) merged.gauges[key] = (merged.gauges[key] ?? 0) + value;
  }
  return merged;
}

export const seriesIn = (totals: Measurements): number =>
  Object.keys(totals.counters).length + Object.keys(totals.distributions).length + Object.keys(totals.gauges).length;

/** The sum of two histograms with the same buckets. */
export function addDistributions(before: Distribution | undefined, added: Distribution): Distribution {
  if (before === undefined) return added;
  return {
    buckets: before.buckets.map((value, index) => value + (added.buckets[index] as number)),
    sum: before.sum + added.sum,
  };
}

/**
 * Whether a histogram is valid. One with another number of buckets comes from a release with other bounds, and cannot
 * be added.
 */
const isDistribution = (value: Distribution): boolean =>
  value.buckets.length === TIME_BUCKETS.length + 1 &&
  value.buckets.every((bucket) => Number.isFinite(bucket) && bucket >= 0) &&
  Number.isFinite(value.sum);
