// Reads from a batch of counters how an origin's requests have ended. Responses and failures alone would hide a dead
// origin:
//
// 1. A request fails.
// 2. Failover begins to avoid the origin, or a breaker opens. So no further request is sent, and none fails.
// 3. The origin would stay below the three failures that make it `down`.
//
// So the requests that Meridian keeps away from a failed origin count against it too.

import { type Measurements, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";

/** The share of a failure that an abandoned page counts as. One visitor may reload a slow report several times. */
const ABANDONED_WEIGHT = 0.25;

/** One origin's figures in one batch of counters. */
export interface Counts {
  responses: number;
  errors: number;
  /** Includes abandoned pages, by their weight. */
  failures: number;
  /** Requests that Meridian did not send, because of a full queue or an open breaker. */
  rejected: number;
  failovers: number;
  /** How often a circuit breaker has opened, and closed. */
  opened: number;
  closed: number;
}

export function countsByOrigin(counters: Measurements["counters"]): ReadonlyMap<string, Counts> {
  const origins = new Map<string, Counts>();
  for (const [key, value] of Object.entries(counters)) {
    const series = parseSeriesKey(key);
    if (series?.labels.origin === undefined || !(value > 0 && Number.isFinite(value))) continue;
    const { origin, status, failure, to } = series.labels;
    const counts = origins.getOrInsertComputed(origin, () => ({ ...NO_COUNTS }));
    switch (series.name) {
      case "meridian_origin_requests_total":
        counts.responses += value;
        if (status === "5xx") counts.errors += value;
        break;
      case "meridian_origin_failures_total":
        if (failure === "rejected") counts.rejected += value;
        else counts.failures += failure === "abandoned" ? value * ABANDONED_WEIGHT : value;
        break;
      case "meridian_origin_failovers_total":
        counts.failovers += value;
        break;
      case "meridian_origin_breaker_transitions_total":
        if (to === "open") counts.opened += value;
        if (to === "closed") counts.closed += value;
        break;
      default:
    }
  }
  return origins;
}

const NO_COUNTS: Readonly<Counts> = {
  responses: 0,
  errors: 0,
  failures: 0,
  rejected: 0,
  failovers: 0,
  opened: 0,
  closed: 0,
};

interface Outcomes {
  readonly responses: number;
  readonly failures: number;
  /** Requests that were kept away from the origin because it had failed. */
  readonly unsent: number;
  /** Whether a breaker has opened since the origin's last response. */
  readonly hasOpened: boolean;
}

/** `before` is the origin's state after the earlier batches. */
export function outcomesOf(
  counts: Counts,
  before: { readonly withoutResponse: number; readonly hasOpened: boolean },
): Outcomes {
  // Health checks are not counted as requests. So a closing breaker stands for a response, and an opening one for a
  // failure.
  const responses = Math.max(counts.responses, counts.closed);
  const failures = Math.max(counts.failures, counts.opened);

  // Without an open breaker, it was a full queue that rejected requests, which is not the origin's failure.
  const hasOpened = counts.opened > counts.closed || (before.hasOpened && responses === 0);
  const byBreaker = hasOpened ? counts.rejected : 0;

  // Some failovers follow a request that this batch counts. The others have skipped the origin. If it has not failed,
  // they have another cause, such as a 404 that is counted in another batch.
  const skipped = Math.max(0, counts.failovers - counts.responses - counts.rejected - failures);
  const byFailover = before.withoutResponse + failures >= 1 ? skipped : 0;

  return { responses, failures, unsent: byBreaker + byFailover, hasOpened };
}
