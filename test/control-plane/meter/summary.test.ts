// The figures shown to users: ratios, percentiles and series.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { bucketOf, type Distribution } from "../../../config/runtime/metrics/counters.ts";
import { endingsOf } from "../../../config/runtime/metrics/endings.ts";
import { TIME_BUCKETS } from "../../../config/runtime/metrics/metric-catalogue.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { addSample, emptySample, quantileOf, ratio, summarise } from "../../../control-plane/meter/summary.ts";

const of = (times: readonly number[]): Distribution => {
  const buckets = new Array<number>(TIME_BUCKETS.length + 1).fill(0);
  for (const time of times) buckets[bucketOf(time)] = (buckets[bucketOf(time)] as number) + 1;
  return { buckets, sum: times.reduce((sum, time) => sum + time, 0) };
};

describe("a quantile", () => {
  test("of nothing is nothing", () => {
    expect(quantileOf(of([]), 0.5)).toBeNull();
  });

  test("is interpolated linearly within its bucket", () => {
    // Four durations between 25 and 50 ms: half of them are assumed to be below the middle.
    expect(quantileOf(of([0.03, 0.03, 0.03, 0.03]), 0.5)).toBeCloseTo(37.5);
    expect(quantileOf(of([0.03, 0.03, 0.03, 0.03]), 1)).toBeCloseTo(50);
  });

  test("beyond the last bound is the last bound", () => {
    expect(quantileOf(of([500]), 0.5)).toBe(60_000);
  });

  test("is never off by more than the bucket that the exact value lies in", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.double({ min: 0.0001, max: 59, noNaN: true }), { minLength: 1, maxLength: 200 }),
        fc.constantFrom(0.5, 0.9, 0.99),
        (times, quantile) => {
          const sorted = [...times].sort((a, b) => a - b);
          const exact = sorted[Math.ceil(quantile * sorted.length) - 1] as number;
          const estimate = (quantileOf(of(times), quantile) as number) / 1000;
          const bucket = bucketOf(exact);
          expect(estimate).toBeGreaterThanOrEqual((TIME_BUCKETS[bucket - 1] ?? 0) - 1e-9);
          expect(estimate).toBeLessThanOrEqual((TIME_BUCKETS[bucket] as number) + 1e-9);
        },
      ),
    );
  });
});

test.each([
  ["hit", 1, 1],
  ["stale", 1, 1],
  ["collapsed", 1, 1],
  ["revalidated", 0, 1],
  ["miss", 0, 1],
  ["error", 0, 1],
  ["bypass", 0, 0],
  ["refused", 0, 0],
])("a request that was a %s is %i hit of %i cacheable", (outcome, hits, cacheable) => {
  const counters = { [`meridian_requests_total|edge|${outcome}|2xx|all`]: 1 };
  expect(summarise({ counters, distributions: {}, gauges: {} })).toMatchObject({ requests: 1, hits, cacheable });
});

test("only what an edge has served from its copies is a hit at the edge", () => {
  const counters = {
    "meridian_requests_total|edge|hit|2xx|all": 5,
    "meridian_requests_total|edge|collapsed|2xx|all": 1,
    "meridian_requests_total|shard|hit|2xx|all": 3,
    "meridian_confirmed_hits_total|all": 2,
  };
  expect(summarise({ counters, distributions: {}, gauges: {} })).toMatchObject({
    hits: 9,
    edgeHits: 5,
    confirmedHits: 2,
  });
});

const counted = (counters: Record<string, number>) => summarise({ counters, distributions: {}, gauges: {} });

test.each([
  ["edge|hit", "edge"],
  ["shard|hit", "region"],
  ["shard|stale", "region"],
  ["shield|miss", "shield"],
  ["origin|collapsed", "coalesced"],
  ["shield|collapsed", "coalesced"],
  ["origin|miss", "origin"],
  ["origin|revalidated", "origin"],
  ["origin|bypass", "origin"],
  ["none|refused", "blocked"],
  ["none|bypass", "redirected"],
  ["none|error", "failed"],
])("requests of %s have the one ending %s", (labels, ending) => {
  const { requests, endings } = counted({ [`meridian_requests_total|${labels}|2xx|all`]: 3 });
  expect(Object.entries(endingsOf(requests, endings)).filter(([, count]) => count !== 0)).toEqual([[ending, 3]]);
});

test.each([
  ["none|miss|5xx", "failed"],
  ["none|collapsed|5xx", "failed"],
  ["none|bypass|5xx", "failed"],
  ["none|bypass|4xx", "failed"],
])("a shield's own response that 0.26 has counted as %s is %s, and no hit", (labels, ending) => {
  const { hits, endings } = counted({ [`meridian_requests_total|${labels}|all`]: 3 });
  expect([hits, endings]).toEqual([0, { [ending]: 3 }]);
});

test("requests of an unknown tier have the ending unknown", () => {
  const { requests, endings } = counted({ "meridian_requests_total|other|miss|2xx|all": 3 });
  expect(endingsOf(requests, endings)).toMatchObject({ unknown: 3, redirected: 0, failed: 0 });
});

test("requests that waited at the shield are coalesced, and add up even if that is reported first", () => {
  const waited = counted({ meridian_shield_coalesced_misses_total: 4 });
  expect(waited.coalescedFollowers).toBe(0);
  const first = addSample(emptySample(epochMillis(0)), waited);
  expect(endingsOf(first.requests, first.endings)).toMatchObject({ coalesced: 0, origin: 0, unknown: 0 });
  const both = addSample(first, counted({ "meridian_requests_total|origin|miss|2xx|all": 5 }));
  expect(endingsOf(both.requests, both.endings)).toMatchObject({ coalesced: 4, origin: 1, unknown: 0 });
});

test("the requests in a sample of 0.22.0 have an unknown ending", () => {
  const earlier = { ...emptySample(epochMillis(0)), requests: 7, hits: 6 };
  const sum = addSample(earlier, counted({ "meridian_requests_total|edge|hit|2xx|all": 2 }));
  expect(endingsOf(sum.requests, sum.endings)).toMatchObject({ edge: 2, origin: 0, unknown: 7 });
});

test("only responses with 5xx are errors, and not those of a waiting room", () => {
  const counters = {
    "meridian_requests_total|none|refused|5xx|all": 16,
    "meridian_requests_total|none|error|5xx|all": 2,
    "meridian_requests_total|origin|miss|4xx|all": 4,
    "meridian_requests_total|edge|hit|2xx|all": 8,
  };
  expect(summarise({ counters, distributions: {}, gauges: {} })).toMatchObject({ requests: 30, errors: 2 });
});

test("a ratio is a share, or null of nothing", () => {
  expect(ratio(1, 4)).toBe(0.25);
  expect(ratio(0, 0)).toBeNull();
});
