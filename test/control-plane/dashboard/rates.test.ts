// Rates from cumulative counters, despite restarts, silent regions and clocks.

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DASHBOARD_LIMITS } from "../../../control-plane/dashboard/limits.ts";
import { instantOf, type Sample } from "../../../control-plane/dashboard/model.ts";
import { addSample, increments, type Recent, regionRates } from "../../../control-plane/dashboard/rates.ts";
import { countersOf, sampleOf } from "./samples.ts";

const recentOf = (...samples: Sample[]): Recent => samples.reduce<Recent>(addSample, []);

describe("increments", () => {
  it("are the differences of counters that grew", () => {
    expect(increments(countersOf(10, 2), countersOf(25, 3))).toEqual(countersOf(15, 1));
  });

  it("are the new counters if one of them has fallen, since the region restarted", () => {
    expect(increments(countersOf(1000, 50), countersOf(7, 6))).toEqual(countersOf(7, 6));
    // The requests have already caught up, so only the origin's counter shows the restart.
    expect(increments(countersOf(10, 50), countersOf(12, 1))).toEqual(countersOf(12, 1));
  });

  it("are never negative, whatever the counters do", async () => {
    const counter = fc.nat({ max: 1_000_000 });
    const any = fc.record({
      requests: counter,
      originRequests: counter,
      originFailures: counter,
      originCacheHits: counter,
      originFailovers: counter,
    });
    await fc.assert(
      fc.property(any, any, (before, next) => {
        for (const value of Object.values(increments(before, next))) expect(value).toBeGreaterThanOrEqual(0);
      }),
    );
  });
});

describe("rates", () => {
  it("are unknown from one report, which may cover days", () => {
    expect(regionRates(recentOf(sampleOf(0, { weur: countersOf(5000) })))).toEqual({});
  });

  it("divide the counts by the elapsed time", () => {
    const recent = recentOf(sampleOf(0, { weur: countersOf(100, 10) }), sampleOf(4000, { weur: countersOf(300, 30) }));
    expect(regionRates(recent).weur).toEqual({
      requestsPerSecond: 50,
      originPerSecond: 5,
      originFailuresPerSecond: 0,
      originUnsentPerSecond: 0,
      originCacheHitsPerSecond: 0,
      originFailoversPerSecond: 0,
    });
  });

  it("count unsent requests from the first report that has any", () => {
    const refusing = { ...countersOf(300, 30), originFailures: 12, originUnsent: 8 };
    const calm = { ...countersOf(100, 10), originUnsent: undefined };
    const recent = recentOf(sampleOf(0, { weur: calm }), sampleOf(4000, { weur: refusing }));
    expect(regionRates(recent).weur).toMatchObject({ originFailuresPerSecond: 3, originUnsentPerSecond: 2 });
  });

  it("lose nothing and repeat nothing when a region restarts in the middle", () => {
    const recent = recentOf(
      sampleOf(0, { weur: countersOf(1000) }),
      sampleOf(2000, { weur: countersOf(1040) }),
      sampleOf(4000, { weur: countersOf(20) }),
    );
    expect(regionRates(recent).weur?.requestsPerSecond).toBe((40 + 20) / 4);
  });

  it("compare a region that was silent with its last report", () => {
    const recent = recentOf(
      sampleOf(0, { weur: countersOf(0), afr: countersOf(100) }),
      sampleOf(2000, { weur: countersOf(0) }),
      sampleOf(4000, { weur: countersOf(0), afr: countersOf(140) }),
    );
    expect(regionRates(recent).afr?.requestsPerSecond).toBe(10);
  });

  it("are unknown for a region that is silent now", () => {
    const recent = recentOf(
      sampleOf(0, { afr: countersOf(1) }),
      sampleOf(2000, { afr: countersOf(2) }),
      sampleOf(4000, {}),
    );
    expect(regionRates(recent)).toEqual({});
  });

  it("ignore a sample that is not later than the last", () => {
    const recent = recentOf(sampleOf(2000, { weur: countersOf(5) }));
    expect(addSample(recent, sampleOf(2000, { weur: countersOf(9) }))).toBe(recent);
    expect(addSample(recent, sampleOf(1999, { weur: countersOf(9) }))).toBe(recent);
  });

  it("are measured over ten seconds, however often samples come", () => {
    let recent: Recent = [];
    for (let at = 0; at <= 60_000; at += 2000) recent = addSample(recent, sampleOf(at, { weur: countersOf(at) }));
    const instants = recent.map(({ at }) => instantOf(at));
    expect(instants[0]).toBe(60_000 - DASHBOARD_LIMITS.dashboardRecentMillis);
    expect(instants.at(-1)).toBe(60_000);
  });

  it("keep one sample to compare with after a long pause", () => {
    const recent = recentOf(sampleOf(0, { weur: countersOf(0) }), sampleOf(600_000, { weur: countersOf(600) }));
    expect(recent).toHaveLength(2);
    expect(regionRates(recent).weur?.requestsPerSecond).toBe(1);
  });
});
