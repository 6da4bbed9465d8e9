// A histogram knows only between which bounds a percentile lies. A time between them would be one that no request had.

import { TIME_BUCKETS } from "./metric-catalogue.ts";

const BOUNDS = TIME_BUCKETS.map((seconds) => 1_000 * seconds);
const format = (millis: number): string => (millis < 1_000 ? `${millis} ms` : `${millis / 1_000} s`);

/** The bounds of a percentile that was estimated from `TIME_BUCKETS`, in milliseconds: `5 s to 10 s`. */
export function formatPercentile(estimate: number): string {
  const below = BOUNDS.findLastIndex((bound) => bound < Number(estimate.toFixed(6)));
  const [from = 0, to = 0] = [BOUNDS[below], BOUNDS[below + 1]];
  // Every time beyond the last bound is estimated as that bound.
  return estimate >= Math.max(...BOUNDS) ? `over ${format(from)}` : `${format(from)} to ${format(to)}`;
}
