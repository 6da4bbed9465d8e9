// Formats numbers and instants: at most three significant digits, a short unit, and a dash for unknown values (never a
// zero, which is a measurement). Widths stay steady from one refresh to the next, so that nothing jumps.

import { formatPercentile } from "../../config/runtime/metrics/percentile-bounds.ts";
import { inLargestUnit } from "../../config/runtime/text/wording.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

/** The placeholder for a value that was not measured. */
export const UNKNOWN = "–";

/** Three significant digits, without an exponent: `0.42`, `7.31`, `42.0`, `731`. */
function significant(value: number): string {
  if (value >= 99.95) return value.toFixed(0);
  if (value >= 9.995) return value.toFixed(1);
  return value.toFixed(2);
}

/** Formats `value` in the largest unit in which it is at least 1. A count in the smallest unit has no decimals. */
function scaled(value: number, kind: "count" | "measure", base: number, units: readonly string[]): string {
  let unit = 0;
  let scaledValue = value;
  // The 0.5 moves 999.5 to the next unit, because it would round to 1000.
  while (scaledValue >= base - 0.5 && unit < units.length - 1) {
    scaledValue /= base;
    unit += 1;
  }
  const digits = unit === 0 && kind === "count" ? String(value) : significant(scaledValue);
  return `${digits}${units[unit]}`;
}

/** A count: exact below a thousand, then `1.23k`, `4.56M`, `7.89G`. */
export function formatCount(value: number | undefined): string {
  return value === undefined ? UNKNOWN : scaled(Math.round(value), "count", 1000, ["", "k", "M", "G", "T"]);
}

/** The tooltip of a count that `formatCount` rounds: `12,345`. Undefined for a count that it shows exactly. */
export const exactCount = (value: number | null | undefined): string | undefined =>
  value && value >= 999.5 ? Math.round(value).toLocaleString("en") : undefined;

/** A rate: `0` for nothing at all, else like `0.42`, `42.0`, `1.23k`. */
export function formatRate(value: number | undefined): string {
  if (value === undefined) return UNKNOWN;
  return value === 0 ? "0" : scaled(value, "measure", 1000, ["", "k", "M", "G", "T"]);
}

/** Bytes in binary units: `512 B`, `1.50 KiB`. */
export function formatBytes(value: number | undefined): string {
  return value === undefined
    ? UNKNOWN
    : scaled(Math.round(value), "count", 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB"]);
}

/** Formats a ratio (0 to 1) in percent with one decimal. It is never rounded to `0 %` or `100 %`. */
export function formatRatio(ratio: number | null | undefined): string {
  if (ratio === undefined || ratio === null) return UNKNOWN;
  if (ratio <= 0) return "0 %";
  if (ratio >= 1) return "100 %";
  return `${Math.min(99.9, Math.max(0.1, ratio * 100)).toFixed(1)} %`;
}

/** A duration in milliseconds: `0.42 ms`, `17.0 ms`, `1.20 s`. */
export function formatMillis(value: number | null | undefined): string {
  if (value === undefined || value === null) return UNKNOWN;
  if (value === 0) return "0 ms";
  return value < 999.5 ? `${significant(value)} ms` : `${significant(value / 1000)} s`;
}

/** The bounds of a percentile, from its estimate in milliseconds. */
export const formatBounds = (estimate: number | null | undefined): string =>
  typeof estimate === "number" ? formatPercentile(estimate) : UNKNOWN;

/**
 * How long ago, in the largest whole unit: `now`, `12 s ago`, `3 min ago`, `2 h ago`, `5 d ago`. Instants ahead of our
 * clock are `now`.
 */
export function formatAgo(at: EpochMillis, now: EpochMillis): string {
  return now - at < 2000 ? "now" : `${formatFor(at, now)} ago`;
}

/**
 * The time since `at`, in the largest whole unit: `12 s`, `3 min`, `2 h`, `5 d`. `0 s` for instants ahead of our clock.
 */
export const formatFor = (at: EpochMillis, now: EpochMillis): string =>
  inLargestUnit(Math.max(0, Math.floor((now - at) / 1000)));

/** A length of time in its largest whole unit, like `formatFor`. */
export const formatSeconds = (seconds: number): string => formatFor(epochMillis(0), epochMillis(1000 * seconds));

const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

/** The time of day by the browser's time zone: `14:03:10`. */
export const formatClock = (at: EpochMillis): string => clock.format(at);

const date = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

/** The date by the browser's time zone. */
export const formatDate = (at: EpochMillis): string => date.format(at);

const minutes = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

/** The time of day without seconds. */
export const formatMinute = (at: EpochMillis): string => minutes.format(at);

const weekday = new Intl.DateTimeFormat("en", { weekday: "long" });

/** The time of day, preceded by the weekday unless `at` is today. */
export const formatMoment = (at: EpochMillis, now: EpochMillis): string =>
  formatDate(at) === formatDate(now) ? formatMinute(at) : `${weekday.format(at)} ${formatMinute(at)}`;
