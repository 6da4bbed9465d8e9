// Reading `Cache-Status` (RFC 9211) and `Server-Timing` from deployments, other caches and arbitrary input.

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { cacheOutcome, observe, serverTimings } from "../../../control-plane/latency/observation.ts";

describe("Cache-Status", () => {
  it.each([
    ["meridian-shard; hit; ttl=30", { kind: "hit", tier: "shard", stale: false }],
    ["meridian-edge; hit", { kind: "hit", tier: "edge", stale: false }],
    ["meridian-shard; hit; ttl=-5", { kind: "hit", tier: "shard", stale: true }],
    // The shard missed and the shield hit. That is still a cache, and the result names it.
    [
      "meridian-shield; hit; ttl=9, meridian-shard; fwd=uri-miss; stored",
      { kind: "hit", tier: "shield", stale: false },
    ],
    // Tiers closer to the client count first. A hit at the edge ends the path, even if the stored response names other
    // tiers.
    ["meridian-shield; fwd=uri-miss, meridian-edge; hit", { kind: "hit", tier: "edge", stale: false }],
    [
      "meridian-shield; fwd=uri-miss; fwd-status=200, meridian-shard; fwd=uri-miss",
      { kind: "miss", reason: "uri-miss" },
    ],
    ["meridian-shield; fwd=vary-miss, meridian-shard; fwd=uri-miss", { kind: "miss", reason: "vary-miss" }],
    ["meridian-shield; fwd=stale; fwd-status=304", { kind: "revalidated", tier: "shield" }],
    ["meridian-shield; fwd=stale; fwd-status=200", { kind: "miss", reason: "stale" }],
    ["meridian-edge; fwd=bypass", { kind: "bypass" }],
    ["meridian-edge; fwd=method", { kind: "bypass" }],
    ['"Some CDN"; hit', { kind: "hit", tier: "Some CDN", stale: false }],
    ["ExampleCache; hit=?0; fwd=miss", { kind: "miss", reason: "miss" }],
    ["meridian-edge; detail=x", { kind: "unknown" }],
    ["not, a ;; list", { kind: "unknown" }],
    ["", { kind: "unknown" }],
  ])("%s", (value, outcome) => {
    expect(cacheOutcome(value)).toEqual(outcome);
  });

  it("never throws, whatever the input", async () => {
    await fc.assert(fc.property(fc.string(), (text) => cacheOutcome(text).kind !== undefined));
  });
});

describe("Server-Timing", () => {
  it.each([
    ["edge;dur=1.5, origin;dur=20", { edge: 1.5, origin: 20 }],
    ['edge; desc="a; b" ;dur="3"', { edge: 3 }],
    ["cache;desc=hit, edge;dur=", {}],
    ["edge;dur=abc, shard;dur=0", { shard: 0 }],
    ["__proto__;dur=1", {}],
  ])("%s", (value, timings) => {
    expect({ ...serverTimings(value) }).toEqual(timings);
  });

  it("never throws, and yields only finite numbers", async () => {
    await fc.assert(
      fc.property(fc.string(), (text) => Object.values(serverTimings(text)).every((value) => Number.isFinite(value))),
    );
  });
});

it("reads a response's head, with lines of one name joined", () => {
  const headers = {
    "meridian-region": "apac",
    "cache-status": ["meridian-shield; fwd=uri-miss", "meridian-shard; hit"],
    "server-timing": "edge;dur=2",
  };
  expect(observe(200, headers)).toEqual({
    status: 200,
    region: "apac",
    outcome: { kind: "hit", tier: "shard", stale: false },
    timings: { edge: 2 },
  });
  expect(observe(200, {})).toEqual({ status: 200, outcome: { kind: "unknown" }, timings: {} });
});

describe("the times of a response whose origin sends Server-Timing", () => {
  const timingsOf = (cacheStatus: string | undefined, header: string) =>
    observe(200, { "cache-status": cacheStatus, "server-timing": header }).timings;

  it.each(["meridian-shard;hit", "meridian-shield;fwd=stale;fwd-status=304"])(
    "omit the stored ones for %s",
    (status) => {
      expect(timingsOf(status, "db;dur=40, edge;dur=9, origin;dur=300, edge;dur=1, shard;dur=2")).toEqual({
        edge: 1,
        shard: 2,
      });
    },
  );

  it("keep the origin's for a miss and a direct probe", () => {
    const miss = timingsOf("meridian-shard;fwd=uri-miss", "db;dur=40, origin;dur=900, edge;dur=1, origin;dur=55");
    expect(miss).toEqual({ db: 40, edge: 1, origin: 55 });
    expect(timingsOf(undefined, "db;dur=40, edge;dur=3")).toEqual({ db: 40, edge: 3 });
  });

  it("have Meridian's, however many the origin sends", () => {
    const many = Array.from({ length: 20 }, (_, index) => `step${index};dur=1`).join(", ");
    expect(timingsOf("meridian-shard;fwd=uri-miss", `${many}, edge;dur=2`)).toMatchObject({ edge: 2 });
  });
});
