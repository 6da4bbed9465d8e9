// Quantiles, and the least increase from one sample to another: how certain it is, whatever the times are like.

import { describe, expect, it } from "vitest";
import { minIncrease, quantile } from "../../../../control-plane/latency/compare/quantiles.ts";
import { seeded } from "../../hub/seeded.ts";

const upTo = (count: number, plus = 0): number[] => Array.from({ length: count }, (_, index) => index + 1 + plus);

it("a quantile is the time at the nearest rank", () => {
  expect([0, 0.5, 0.9, 0.99, 1].map((share) => quantile(upTo(100), share))).toEqual([1, 50, 90, 99, 100]);
  expect(quantile([7], 0.5)).toBe(7);
  expect(quantile([], 0.5)).toBeNaN();
});

describe("the least increase", () => {
  it("compares the extremes if only they are certain", () => {
    // All of four times exceed all of four others in one of 70 orders.
    expect(minIncrease(upTo(4), upTo(4, 10), 1 / 70)).toEqual({ before: 4, after: 11 });
    expect(minIncrease(upTo(4), upTo(4, 10), 1 / 71)).toBeUndefined();
  });

  it("is closer to the medians the more times there are", () => {
    const gap = (count: number): number => {
      const { before, after } = minIncrease(upTo(count), upTo(count), 0.025) ?? { before: 0, after: 0 };
      return (before - after) / count;
    };
    expect(gap(10)).toBeGreaterThan(gap(100));
    expect(gap(100)).toBeGreaterThan(gap(10_000));
    expect(gap(10_000)).toBeLessThan(0.03);
  });

  it("is unknown without times", () => {
    expect(minIncrease([], upTo(5), 0.05)).toBeUndefined();
    expect(minIncrease(upTo(5), [], 0.05)).toBeUndefined();
  });

  it.each([
    [12, 12],
    [12, 40],
    [40, 12],
  ])("exceeds zero for equal distributions no more often than it says, with %i and %i times", (before, after) => {
    const random = seeded(7);
    const sample = (count: number) => Array.from({ length: count }, random).sort((a, b) => a - b);
    let wrong = 0;
    for (let pair = 0; pair < 4_000; pair++) {
      const least = minIncrease(sample(before), sample(after), 0.05);
      if (least && least.after > least.before) wrong++;
    }
    expect(wrong / 4_000).toBeLessThan(0.06);
    // Far fewer would mean that it misses true increases.
    expect(wrong / 4_000).toBeGreaterThan(0.01);
  });
});
