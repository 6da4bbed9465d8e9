// The time of origins' responses in the statistics, from which `status` counts connections.

import { expect, test } from "vitest";
import { TIME_BUCKETS } from "../../../../config/runtime/metrics/metric-catalogue.ts";
import { statsResponse } from "../../../../control-plane/api/observe/stats.ts";

test("the origin's median leaves out hits, and is absent in a region without a miss", () => {
  const upTo = (bound: number, count: number) => ({
    buckets: [...TIME_BUCKETS.map((one) => (one === bound ? count : 0)), 0],
    sum: bound * count,
  });
  const hits = { "meridian_time_to_first_byte_seconds|shard": upTo(0.01, 90) };
  const misses = { "meridian_time_to_first_byte_seconds|origin": upTo(1, 10) };
  const meter = (distributions: object) => ({
    v: 1,
    since: 0,
    totals: { counters: {}, gauges: {}, distributions },
    samples: [],
  });
  const { regions, total } = statsResponse(
    [
      { region: "weur", totals: meter({ ...hits, ...misses }) },
      { region: "enam", totals: meter(hits) },
    ],
    0,
  );
  expect([...regions, total].map(({ originMedianMillis }) => originMedianMillis)).toEqual([800, undefined, 800]);
});
