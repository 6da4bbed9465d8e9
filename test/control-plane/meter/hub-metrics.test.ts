// The metric of the slowest purge, from receipts that a scrape is the first to read.

import { expect, test } from "vitest";
import { purgeMetrics } from "../../../control-plane/meter/hub-metrics.ts";

test.each([
  ["the time until all regions had applied it, if it is read late", { appliedAt: 1_300, completeAt: 56_500 }, 0.3],
  ["the time until it was complete, if a region is lost", { completeAt: 64_000 }, 63],
  ["its wait for a change of the regions", { appliedAt: 1_100, earlierLeasesUntil: 62_000, completeAt: 69_000 }, 61],
  ["no time, if a region's clock is behind", { appliedAt: 400, completeAt: 56_500 }, 0],
  ["no time, while it is not complete", { appliedAt: 1_300 }, 0],
])("the slowest purge has %s", (_, times, seconds) => {
  const metrics = purgeMetrics({ purges: [{ state: "complete", acceptedAt: 1_000, ...times }] }, 70_000);
  expect(metrics.meridian_purge_completion_slowest_seconds).toBe(seconds);
});
