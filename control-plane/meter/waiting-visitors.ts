// Finds origins for whose pages visitors are waiting. Most counts are made when a request ends, and in a hang few do:
// visitors of one page share a fetch, which outlasts each of them. So edges count a visitor while the wait lasts
// (edge/serve/ports.worker.ts). Each meter keeps the last minute, and all regions are evaluated together.
// **Decided: this only states a fact on the screens.** No origin is judged by it, since a slow report looks the same.

import { type Measurements, parseSeriesKey, type WaitingSpan } from "../../config/runtime/metrics/counters.ts";
import { LABEL_VALUES } from "../../config/runtime/metrics/metric-catalogue.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { lastMinuteOf } from "./held-requests.ts";

const SPAN_MILLIS = 10_000;
/** Visitors count as waiting for this long after the last report. A deployed edge reports about every 20 seconds. */
const PRESENT_MILLIS = 30_000;
/** How many records a meter keeps. That is a minute for three origins. */
export const WAITING_SPANS = 72;
/** Every counted request has passed the first of the durations, so that one has each request once. */
const MIN_SECONDS = Number(LABEL_VALUES.seconds[0]);

const spanOf = (at: EpochMillis): number => Math.floor(at / SPAN_MILLIS);

/** Adds newly reported waits to the records in `before`. Drops records older than a minute. */
export function addWaiting(
  before: readonly WaitingSpan[],
  { counters }: Pick<Measurements, "counters">,
  at: EpochMillis,
): readonly WaitingSpan[] {
  let spans = lastMinuteOf(before, at);
  for (const [key, requests] of Object.entries(counters)) {
    const series = parseSeriesKey(key);
    if (series?.name !== "meridian_origin_waiting_pages_total") continue;
    const { origin = "" } = series.labels;
    const seconds = Number(series.labels.seconds);
    if (!(requests > 0 && seconds > 0)) continue;
    const open = spans.find((one) => spanOf(one.at) === spanOf(at) && one.origin === origin && one.seconds === seconds);
    spans = [
      ...spans.filter((one) => one !== open),
      { at, origin, seconds, requests: requests + (open?.requests ?? 0) },
    ];
  }
  return spans.slice(-WAITING_SPANS);
}

/** Returns the origins for which visitors are waiting, given the records of all regions. */
export function awaitedOriginsOf(spans: readonly WaitingSpan[], now: EpochMillis) {
  return [...Map.groupBy(lastMinuteOf(spans, now), ({ origin }) => origin)].flatMap(([origin, own]) => {
    const requests = own.reduce((sum, span) => sum + (span.seconds === MIN_SECONDS ? span.requests : 0), 0);
    if (requests === 0 || own.every(({ at }) => now - at >= PRESENT_MILLIS)) return [];
    return { origin, requests, minSeconds: MIN_SECONDS, maxSeconds: Math.max(...own.map(({ seconds }) => seconds)) };
  });
}
