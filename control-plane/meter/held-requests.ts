// Finds origins whose requests wait in the shards' limiters (origin/count.ts). Only this finding says that
// Meridian's own queue causes a wait. Each meter keeps the last minute, and all regions are evaluated together.

import { type HeldSpan, type Measurements, parseSeriesKey, seriesKey } from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

export const SPAN_MILLIS = 10_000;
const RECENT_MILLIS = 60_000;
/**
 * An origin is reported once at least `requests` requests have waited for it, spread over at least `spans` ten-second
 * intervals. A short burst can touch two intervals, but not three.
 */
const MIN = { spans: 3, requests: 10 } as const;
/**
 * How many ten-second records of queued origin requests a meter keeps. That is a minute for eight origins, with
 * separate records for crawlers and visitors.
 */
export const HELD_SPANS = 96;

export const lastMinuteOf = <Span extends Pick<HeldSpan, "at">>(spans: readonly Span[], now: EpochMillis): Span[] =>
  spans.filter(({ at }) => now - at < RECENT_MILLIS);

/** Adds newly reported waits in origins' queues to the records in `before`. Drops records older than a minute. */
export function addHeld(
  before: readonly HeldSpan[],
  { counters }: Pick<Measurements, "counters">,
  now: EpochMillis,
): readonly HeldSpan[] {
  const at = epochMillis(now - (now % SPAN_MILLIS));
  let spans = lastMinuteOf(before, now);
  for (const [key, requests] of Object.entries(counters)) {
    const series = parseSeriesKey(key);
    if (series?.name !== "meridian_origin_held_requests_total") continue;
    const seconds = counters[seriesKey("meridian_origin_held_seconds_total", series.labels)] ?? 0;
    if (![requests, seconds].every((value) => value > 0 && Number.isFinite(value))) continue;
    const { origin = "", crawler } = series.labels;
    const isCrawler = crawler === "yes";
    const open = spans.find((span) => span.at === at && span.origin === origin && span.isCrawler === isCrawler);
    const sums = { requests: requests + (open?.requests ?? 0), seconds: seconds + (open?.seconds ?? 0) };
    spans = [...spans.filter((span) => span !== open), { at, origin, isCrawler, ...sums }];
  }
  return spans.slice(-HELD_SPANS);
}

/** Requests that waited in an origin's queue in the last minute, and their mean wait. */
function heldIn(spans: readonly HeldSpan[]) {
  const sum = (name: "requests" | "seconds"): number => spans.reduce((all, span) => all + span[name], 0);
  const requests = sum("requests");
  return { requests, waitMillis: requests === 0 ? 0 : Math.round((1_000 * sum("seconds")) / requests) };
}

/** Returns the origins with a lasting queue, given the records of all regions. */
export function heldOriginsOf(spans: readonly HeldSpan[], now: EpochMillis) {
  return [...Map.groupBy(lastMinuteOf(spans, now), ({ origin }) => origin)]
    .filter(([, own]) => new Set(own.map(({ at }) => at)).size >= MIN.spans && heldIn(own).requests >= MIN.requests)
    .map(([origin, own]) => ({
      origin,
      visitors: heldIn(own.filter(({ isCrawler }) => !isCrawler)),
      crawlers: heldIn(own.filter(({ isCrawler }) => isCrawler)),
    }));
}
