// The points of the charts: the cluster's finished spans. What was not measured is a gap: a ratio or a time without
// requests, and a span that is missing.

import {
  addMillis,
  between,
  type EpochMillis,
  type Millis,
  millis,
  seconds,
  toMillis,
} from "../../config/runtime/units.ts";
import { hitShareOf } from "../api/observe/findings.ts";
import { instantOf, type Sample, type Span } from "./model.ts";

/** One point. Only `at` is present in a gap. */
export interface Point {
  readonly at: EpochMillis;
  readonly requestsPerSecond?: number;
  readonly errorsPerSecond?: number;
  readonly originPerSecond?: number;
  readonly originFailuresPerSecond?: number;
  readonly hitRatio?: number;
  /** Time to first byte. */
  readonly median?: Millis;
  readonly p99?: Millis;
}

/** The minimum of spans drawn: two minutes, so that a new cluster's chart has context. */
const LEAST_SPANS = 12;
/** What counts as the present. */
const MINUTE = millis(60_000);

/**
 * Oldest first; a span's point is at its end. The idle time before the first request is omitted, or a new cluster's
 * chart would be empty with a step at its edge.
 */
export function pointsOf(sample: Sample): readonly Point[] {
  const length = spanFor(sample);
  const points: Point[] = [];
  for (const span of finished(sample)) {
    const at = addMillis(instantOf(span.at), length);
    const last = points.at(-1);
    if (last !== undefined && at - last.at > length * 1.5) points.push({ at: addMillis(last.at, length) });
    points.push(pointOf(span, at, sample.sampleSeconds));
  }
  return points;
}

function pointOf(span: Span, at: EpochMillis, sampleSeconds: number): Point {
  const { p50 = null, p99 = null } = span.timeToFirstByteMillis ?? {};
  const hitRatio = hitShareOf(span);
  return {
    at,
    requestsPerSecond: span.requests / sampleSeconds,
    errorsPerSecond: span.errors / sampleSeconds,
    originPerSecond: span.originRequests / sampleSeconds,
    originFailuresPerSecond: span.originFailures / sampleSeconds,
    ...(hitRatio !== null && { hitRatio }),
    ...(p50 !== null && { median: millis(p50) }),
    ...(p99 !== null && { p99: millis(p99) }),
  };
}

/**
 * The indices of isolated values between gaps. A line cannot show them, so the chart marks them as points: a minute
 * without traffic is a gap, and must not look like a slow change from one ratio to the next.
 */
export function aloneIn(values: readonly (number | null | undefined)[]): number[] {
  const isGap = (index: number): boolean => values[index] === null || values[index] === undefined;
  return [...values.keys()].filter((index) => !isGap(index) && isGap(index - 1) && isGap(index + 1));
}

/** The latest point of the last minute that has the field; undefined if none has. */
export function latestWith(field: keyof Point, points: readonly Point[], now: EpochMillis): Point | undefined {
  const found = points.findLast((point) => point[field] !== undefined);
  return found !== undefined && between(found.at, now) <= MINUTE ? found : undefined;
}

/** The hit ratio of the last minute, each span weighted by its requests; undefined without requests. */
export function recentHitRatio(sample: Sample): number | undefined {
  const end = instantOf(sample.at);
  const counted = sample.total.series.filter(
    (span) => hitShareOf(span) !== null && between(instantOf(span.at), end) <= MINUTE + spanFor(sample),
  );
  const requests = counted.reduce((total, span) => total + span.requests, 0);
  if (requests === 0) return undefined;
  return counted.reduce((total, span) => total + (hitShareOf(span) ?? 0) * span.requests, 0) / requests;
}

const spanFor = ({ sampleSeconds }: Sample): Millis => toMillis(seconds(sampleSeconds));

function finished(sample: Sample): readonly Span[] {
  const ended = sample.total.series.filter(
    ({ at }) => addMillis(instantOf(at), spanFor(sample)) <= instantOf(sample.at),
  );
  const first = ended.findIndex(({ requests }) => requests > 0);
  const begin = first === -1 ? ended.length : Math.max(0, first - 1);
  return ended.slice(Math.max(0, Math.min(begin, ended.length - LEAST_SPANS)));
}
