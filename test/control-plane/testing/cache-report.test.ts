import { expect, test } from "vitest";
import { cacheReportOf } from "../../../control-plane/testing/cache-report.ts";

test.each([
  ["meridian-edge;hit;ttl=9;detail=store", "hit edge undefined 9"],
  ["meridian-shield;hit;ttl=9, meridian-shard;fwd=stale;fwd-status=304;ttl=8", "hit shield undefined 8"],
  ["meridian-shard;hit;ttl=-3;detail=stale-if-error", "stale shard stale-if-error -3"],
  ["meridian-shard;fwd=stale;fwd-status=304;ttl=60", "revalidated shard stale 60"],
  ["meridian-shard;fwd=uri-miss;fwd-status=304;detail=scout", "miss origin new undefined"],
  ["other;hit;ttl=5, meridian-shard;fwd=uri-miss;fwd-status=200;detail=no-store", "miss origin no-store undefined"],
  ["meridian-edge;fwd=method;fwd-status=303", "bypass origin method undefined"],
  ["meridian-shard;fwd=miss;detail=origin-timeout", "none undefined origin-timeout undefined"],
  ["", "none undefined undefined undefined"],
])("Cache-Status: %s is reported as %s", (value, expected) => {
  const { outcome, tier, reason, ttlSeconds } = cacheReportOf(new Headers({ "cache-status": value }));
  expect(`${outcome} ${tier} ${reason} ${ttlSeconds}`).toBe(expected);
});
