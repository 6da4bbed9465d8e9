// Finds origins that are much slower than usual, by how long visitors waited for their pages. That includes the time in
// Meridian's own queue, whichever tier fetched from the origin. Each meter keeps the last minute and a running mean.
// All regions are evaluated together, because one region of a quiet site has too few pages. Files and scripts' calls do
// not count: they occupy none of the origin's workers, or may be long polls.

import {
  type Distribution,
  type Measurements,
  type PageWaits,
  parseSeriesKey,
} from "../../config/runtime/metrics/counters.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { lastMinuteOf } from "./held-requests.ts";
import { quantileOf } from "./summary.ts";
import { addDistributions, isDistribution } from "./totals.ts";

/** Pages are slow if they take this many times as long as usual, and long enough for a visitor to mind. */
const SLOW = { factor: 3, millis: 2_000 } as const;
/** The minimum number of timed pages for evaluating an origin. */
const MIN_PAGES = 5;
const SPAN_MILLIS = 10_000;
/**
 * Weights for the running mean of page load times. The mean counts as at most `all` pages, and each update as at most
 * `added`. So a traffic spike moves the mean slowly.
 */
const USUAL_PAGES = { all: 10_000, added: 10 } as const;
/** If pages have been slow for this long, their time becomes the new usual time. */
const USUAL_LASTS_MILLIS = 86_400_000;
/**
 * The maximum number of origins whose page times a meter keeps, at about a kilobyte each. The least recently contacted
 * is forgotten first.
 */
export const TIMED_ORIGINS = 32;

type Usual = PageWaits["usual"];

const countOf = ({ buckets }: Distribution): number => buckets.reduce((sum, count) => sum + count, 0);
const meanOf = (times: Distribution): number => (1_000 * times.sum) / countOf(times);

/**
 * Whether pages are much slower than usual. Both the mean and the median must be, or one long export would look like an
 * overload.
 */
const isSlow = (times: Distribution, usual: Usual): boolean =>
  usual.pages >= MIN_PAGES &&
  Math.min(meanOf(times), quantileOf(times, 0.5) ?? 0) >= Math.max(SLOW.millis, SLOW.factor * usual.meanMillis);

/** Updates the running mean. Slow pages are left out, so that a long overload does not end its own warning. */
function usualAfter(known: Usual | undefined, times: Distribution, now: EpochMillis): Usual {
  const own = { at: now, pages: Math.min(countOf(times), USUAL_PAGES.added), meanMillis: meanOf(times) };
  if (known === undefined) return own;
  if (isSlow(times, known)) return now - known.at < USUAL_LASTS_MILLIS ? known : own;
  const pages = Math.min(known.pages + own.pages, USUAL_PAGES.all);
  return { at: now, pages, meanMillis: known.meanMillis + ((own.meanMillis - known.meanMillis) * own.pages) / pages };
}

/** Adds newly reported page times to each origin's record. */
export function addPageWaits(
  before: readonly PageWaits[],
  { distributions }: Pick<Measurements, "distributions">,
  now: EpochMillis,
): readonly PageWaits[] {
  let all = before;
  for (const [key, times] of Object.entries(distributions)) {
    const series = parseSeriesKey(key);
    if (series?.name !== "meridian_origin_page_wait_seconds" || !isDistribution(times) || !countOf(times)) continue;
    const { origin = "" } = series.labels;
    const known = all.find((one) => one.origin === origin);
    const recent = lastMinuteOf(known?.recent ?? [], now);
    const open = now - (recent.at(-1)?.at ?? 0) < SPAN_MILLIS ? recent.pop() : undefined;
    recent.push({ at: open?.at ?? now, times: addDistributions(open?.times, times) });
    all = [...all.filter((one) => one !== known), { origin, recent, usual: usualAfter(known?.usual, times, now) }];
  }
  return all.slice(-TIMED_ORIGINS);
}

/**
 * Returns the origins that are slow across all regions. An origin's usual time comes from the region that has timed
 * most of its pages.
 */
export function slowOriginsOf(waits: readonly PageWaits[], now: EpochMillis) {
  return [...Map.groupBy(waits, ({ origin }) => origin)].flatMap(([origin, regions]) => {
    const spans = regions.flatMap((region) => lastMinuteOf(region.recent, now)).map(({ times }) => times);
    const times = spans.reduce<Distribution | undefined>(addDistributions, undefined);
    const { usual } = regions.reduce((max, one) => (one.usual.pages > max.usual.pages ? one : max));
    if (times === undefined || countOf(times) < MIN_PAGES || !isSlow(times, usual)) return [];
    return { origin, pageMillis: Math.round(meanOf(times)), usualPageMillis: Math.round(usual.meanMillis) };
  });
}
