// The points of the charts, from finished spans. What was not measured is a gap.

import { describe, expect, it } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { Span } from "../../../control-plane/dashboard/model.ts";
import { aloneIn, latestWith, pointsOf, recentHitRatio } from "../../../control-plane/dashboard/series.ts";
import { sampleOf, spanOf } from "./samples.ts";

const SPAN = 10_000;
const sample = (at: number, spans: readonly Span[]) => sampleOf(at, {}, spans);
const span = spanOf;
const ZEROES = { errorsPerSecond: 0, originFailuresPerSecond: 0 };

describe("a value between gaps", () => {
  it.each([
    [[], []],
    [[0.5], [0]],
    [[null, 0.5, null], [1]],
    [
      [0.5, 0.6, null, 0.7, undefined, 0.8],
      [3, 5],
    ],
    [[0.5, null, 0.6, 0.7], [0]],
    [[null, null], []],
  ])("is marked, since no line leads to it: %j", (values, alone) => {
    expect(aloneIn(values)).toEqual(alone);
  });
});

describe("the charts' points", () => {
  it("stand at the ends of spans, as rates", () => {
    expect(pointsOf(sample(20_000, [span(0, 100, 0.9), span(10_000, 50, 0.5)]))).toEqual([
      { ...ZEROES, at: 10_000, requestsPerSecond: 10, originPerSecond: 1, hitRatio: 0.9 },
      { ...ZEROES, at: 20_000, requestsPerSecond: 5, originPerSecond: 0.5, hitRatio: 0.5 },
    ]);
  });

  it("omit an unfinished span, which would look like a drop", () => {
    expect(pointsOf(sample(19_999, [span(0, 100), span(10_000, 1)]))).toHaveLength(1);
  });

  it("leave a gap where spans are missing, and where a span had no requests", () => {
    const points = pointsOf(sample(60_000, [span(0, 100, 0.9), span(10_000, 0), span(40_000, 100, 0.8)]));
    expect(points.map(({ at }) => at)).toEqual([10_000, 20_000, 30_000, 50_000]);
    expect(points.map(({ requestsPerSecond }) => requestsPerSecond)).toEqual([10, 0, undefined, 10]);
    expect(points.map(({ hitRatio }) => hitRatio)).toEqual([0.9, undefined, undefined, 0.8]);
  });

  it("show a time only if it is from the last minute", () => {
    const timed = { ...span(0, 100), timeToFirstByteMillis: { p50: 4, p90: 9, p99: 20 } };
    const points = pointsOf(sample(80_000, [timed, span(10_000, 0)]));
    expect(latestWith("median", points, epochMillis(70_000))).toMatchObject({ median: 4, p99: 20 });
    expect(latestWith("median", points, epochMillis(70_001))).toBeUndefined();
  });

  it("omit the idle time before the first request, down to two minutes", () => {
    const spans = Array.from({ length: 120 }, (_, index) => span(index * SPAN, index < 60 ? 0 : 10));
    expect(pointsOf(sample(120 * SPAN, spans)).map(({ at }) => at)[0]).toBe(60 * SPAN);
    const late = Array.from({ length: 120 }, (_, index) => span(index * SPAN, index < 119 ? 0 : 10));
    expect(pointsOf(sample(120 * SPAN, late))).toHaveLength(12);
    const quiet = Array.from({ length: 120 }, (_, index) => span(index * SPAN, 0));
    expect(pointsOf(sample(120 * SPAN, quiet))).toHaveLength(12);
  });

  it("keep idle time after requests", () => {
    const spans = Array.from({ length: 30 }, (_, index) => span(index * SPAN, index === 0 ? 10 : 0));
    expect(pointsOf(sample(30 * SPAN, spans))).toHaveLength(30);
  });
});

describe("the last minute's hit ratio", () => {
  it("weighs spans by their requests", () => {
    expect(recentHitRatio(sample(20_000, [span(0, 300, 1), span(10_000, 100, 0)]))).toBe(0.75);
  });

  it("forgets spans that ended a minute ago", () => {
    expect(recentHitRatio(sample(70_001, [span(0, 100, 0), span(60_000, 100, 1)]))).toBe(1);
    expect(recentHitRatio(sample(70_000, [span(0, 100, 0), span(60_000, 100, 1)]))).toBe(0.5);
  });

  it("is unknown without requests", () => {
    expect(recentHitRatio(sample(10_000, [span(0, 0)]))).toBeUndefined();
    expect(recentHitRatio(sample(10_000, []))).toBeUndefined();
  });
});
