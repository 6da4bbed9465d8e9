// A percentile is shown as the bounds of its bucket, which contain the true time.

import { expect, test } from "vitest";
import { Counters } from "../../../../config/runtime/metrics/counters.ts";
import { formatPercentile } from "../../../../config/runtime/metrics/percentile-bounds.ts";
import { meanOf, quantileOf } from "../../../../control-plane/meter/summary.ts";

test.each([
  [0.0004, "0 ms to 1 ms"],
  [0.002, "1 ms to 2.5 ms"],
  [0.075, "50 ms to 75 ms"],
  [5, "2.5 s to 5 s"],
  [5.25, "5 s to 10 s"],
  [90, "over 30 s"],
])("requests of %d s have that mean, and a percentile of %s", (seconds, bounds) => {
  const counters = new Counters("test", "weur");
  for (let count = 0; count < 20; count += 1)
    counters.observe("meridian_time_to_first_byte_seconds", { tier: "origin" }, seconds);
  const [times] = Object.values(counters.takeDeltas().deltas.distributions);
  expect(meanOf(times)).toBeCloseTo(1_000 * seconds);
  for (const share of [0.01, 0.5, 0.99, 1]) expect(formatPercentile(quantileOf(times, share))).toBe(bounds);
});
