// Derives current rates from cumulative counters: requests per second in each region. A restarted
// region counts from zero again, which must never yield a negative rate. A region that was silent for a while is
// compared with its last report, so that nothing is lost or counted twice.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import { instantOf, type RegionReport, reportOf, type Sample } from "./model.ts";

/** Cumulative counters, which restart at zero with their process. */
const COUNTERS = [
  "requests",
  "originRequests",
  "originFailures",
  "originUnsent",
  "originCacheHits",
  "originFailovers",
] as const;
export type RateTotals = Pick<RegionReport, (typeof COUNTERS)[number]>;
type Counted = Readonly<Record<keyof RateTotals, number>>;

/** Traffic over an interval. */
export interface Rates {
  readonly requestsPerSecond: number;
  readonly originPerSecond: number;
  readonly originFailuresPerSecond: number;
  /** The part of the failures that Meridian refused to send. */
  readonly originUnsentPerSecond: number;
  /** Responses that came from another cache in front of an origin. */
  readonly originCacheHitsPerSecond: number;
  readonly originFailoversPerSecond: number;
}

/** The `GET /v1/stats` responses from which current rates are computed, oldest first. */
export type Recent = readonly Sample[];

const totalsOf = (count: (counter: keyof RateTotals) => number): Counted =>
  Object.fromEntries(COUNTERS.map((counter) => [counter, count(counter)])) as Counted;

const NO_TOTALS = totalsOf(() => 0);

/**
 * The difference between two reports of one region; if any counter fell, the region restarted and all of `next` is new.
 */
export function increments(previous: RateTotals, next: RateTotals): Counted {
  const growthOf = (counter: keyof RateTotals): number => (next[counter] ?? 0) - (previous[counter] ?? 0);
  const restarted = COUNTERS.some((counter) => growthOf(counter) < 0);
  return totalsOf(restarted ? (counter) => next[counter] ?? 0 : growthOf);
}

/**
 * Appends `sample`, and drops samples that are more than ten seconds older. The previous sample is always kept for
 * comparison. A sample that is not newer than the previous one is ignored: it may come from another region, whose clock
 * is behind.
 */
export function addSample(recent: Recent, sample: Sample): Recent {
  const latest = recent.at(-1);
  if (latest && instantOf(sample.at) <= instantOf(latest.at)) return recent;
  const from = instantOf(sample.at) - DASHBOARD_LIMITS.dashboardRecentMillis;
  const firstWithin = recent.findIndex(({ at }) => instantOf(at) >= from);
  const retained = firstWithin === -1 ? recent.slice(-1) : recent.slice(firstWithin);
  return [...retained, sample];
}

/**
 * The time of the previous sample, if the latest came more than `dashboardRecentMillis` after it. The rates are then
 * averages over that gap.
 */
export function gapStart(recent: Recent): EpochMillis | undefined {
  const [from, to] = recent.slice(-2).map(({ at }) => instantOf(at));
  if (from === undefined || to === undefined) return undefined;
  return to - from > DASHBOARD_LIMITS.dashboardRecentMillis ? from : undefined;
}

/** Each region's current traffic; none for a region without two reports, or without one in the latest sample. */
export function regionRates(recent: Recent): Readonly<Partial<Record<RegionId, Rates>>> {
  const rates: Partial<Record<RegionId, Rates>> = {};
  for (const { region: id, reachable } of recent.at(-1)?.regions ?? []) {
    if (!reachable) continue;
    const reports = recent.flatMap((sample) => {
      const totals = reportOf(sample, id);
      return totals ? [{ at: instantOf(sample.at), totals }] : [];
    });
    const [first, last] = [reports[0], reports.at(-1)];
    if (!first || !last || first === last) continue;
    const counted = reports
      .slice(1)
      .map(({ totals }, index) => increments(reports[index]?.totals ?? NO_TOTALS, totals))
      .reduce(add, NO_TOTALS);
    rates[id] = perSecond(counted, (last.at - first.at) / 1000);
  }
  return rates;
}

const add = (a: Counted, b: Counted): Counted => totalsOf((counter) => a[counter] + b[counter]);

const perSecond = (counted: Counted, elapsedSeconds: number): Rates => ({
  requestsPerSecond: counted.requests / elapsedSeconds,
  originPerSecond: counted.originRequests / elapsedSeconds,
  originFailuresPerSecond: counted.originFailures / elapsedSeconds,
  originUnsentPerSecond: counted.originUnsent / elapsedSeconds,
  originCacheHitsPerSecond: counted.originCacheHits / elapsedSeconds,
  originFailoversPerSecond: counted.originFailovers / elapsedSeconds,
});
