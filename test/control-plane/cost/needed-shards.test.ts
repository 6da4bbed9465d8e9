// The number of shards for a rate, for a month's traffic, and for what a region has counted.

import { expect, test } from "vitest";
import { EXAMPLES } from "../../../control-plane/api/examples.ts";
import { statsSchema } from "../../../control-plane/api/schemas.ts";
import { busyRegions } from "../../../control-plane/cost/busy-regions.ts";
import { shardsFor, shardsForMonth } from "../../../control-plane/cost/needed-shards.ts";

test.each([
  [0, 1],
  [100, 1],
  [101, 2],
  [1e9, 256],
])("%d requests a second need %d shards", (perSecond, shards) => {
  expect(shardsFor(perSecond)).toBe(shards);
});

test.each([
  ["a small site", 10e6, 5, 0.8, 4],
  ["100 million requests in one region, however many miss", 100e6, 1, 0.4, 4],
  ["a billion hits, which the regions share", 1e9, 6, 1, 4],
  ["a billion misses, which all reach the shield", 1e9, 6, 0, 12],
])("the shards for %s", (_, requests, regions, hits, shards) => {
  expect(shardsForMonth({ requests, regions, hits })).toBe(shards);
});

const EDGE_HITS = { hitsFrom: { edge: 900, confirmed: 0, region: 0 } };
const MOSTLY_BYPASSED = { hitsFrom: { edge: 0, confirmed: 0, region: 90 } };
const SLOW = { originMedianMillis: 1_500 };
const NO_CLIENTS = { requests: 0, hitRatio: null };

test.each([
  ["more requests than they should get", { requests: 30_000 }, {}, 5],
  ["as many as they should get", { requests: 24_000 }, {}, undefined],
  ["a crowd that left two minutes ago", { requests: 30_000, at: "2026-01-01T00:00:00Z" }, {}, undefined],
  ["a crowd that edges serve", { requests: 30_000 }, EDGE_HITS, undefined],
  ["a crowd that bypasses the cache", { requests: 30_000, originRequests: 27_300 }, MOSTLY_BYPASSED, undefined],
  ["the misses of other regions, as their shield", { originRequests: 36_000 }, NO_CLIENTS, 6],
  ["ten misses a second that take 1.5 s, which fetchers send", { requests: 6_000 }, SLOW, undefined],
])("whether four shards are enough for %s", (_, lastMinute, totals, needed) => {
  const at = "2026-01-01T00:02:00Z";
  const series = [
    {
      at,
      requests: 0,
      hitRatio: 0.9,
      hitShare: 0.9,
      errors: 0,
      clientBytes: 0,
      originRequests: 0,
      originFailures: 0,
      ...lastMinute,
    },
  ];
  const counts = { requests: 1_000, hitRatio: 0.9, hitsFrom: { edge: 0, confirmed: 0, region: 900 }, ...totals };
  const region = { ...EXAMPLES.stats.regions[0], ...counts, region: "enam", series };
  const stats = statsSchema.parse({ ...EXAMPLES.stats, at, regions: [region] });
  expect(busyRegions([{ id: "enam", shards: 4 }], stats)[0]?.needed).toBe(needed);
});
