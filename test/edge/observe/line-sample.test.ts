// A sample of requests: bounded, in order, fair, and aware of what it left out.

import { expect, test } from "vitest";
import type { TailLine } from "../../../config/tail/line.ts";
import { epochMillis, millis } from "../../../config/units.ts";
import { LineSample } from "../../../edge/observe/line-sample.ts";

const line = (at: number): TailLine => ({
  at: epochMillis(at),
  requestId: `${at}`,
  method: "GET",
  host: "h",
  path: "/",
  status: 200,
  outcome: "hit",
  route: "all",
  took: millis(1),
});

/** A sequence of numbers below 1 that is the same in each run. */
function sequence(): () => number {
  let state = 1;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

test("a few requests are all in the sample, in the order of their arrival", () => {
  const sample = new LineSample(sequence());
  for (const at of [3, 1, 2]) sample.add(line(at), 5);
  expect(sample.take()).toEqual({ lines: [line(1), line(2), line(3)], omitted: 0 });
  expect(sample.take()).toEqual({ lines: [], omitted: 0 });
});

test("of many requests each has the same chance, and the others are counted", () => {
  const sample = new LineSample(sequence());
  const chosen = new Array<number>(100).fill(0);
  for (let round = 0; round < 2_000; round += 1) {
    for (let at = 0; at < 100; at += 1) sample.add(line(at), 10);
    const { lines, omitted } = sample.take();
    expect([lines.length, omitted]).toEqual([10, 90]);
    for (const { at } of lines) chosen[at] = (chosen[at] ?? 0) + 1;
  }
  // 200 are expected for each; five standard deviations are 67.
  expect(Math.min(...chosen)).toBeGreaterThan(133);
  expect(Math.max(...chosen)).toBeLessThan(267);
});

test("requests of a report that was lost are counted in the next one", () => {
  const sample = new LineSample(sequence());
  sample.omit(7);
  sample.add(line(1), 5);
  expect(sample.take()).toEqual({ lines: [line(1)], omitted: 7 });
});
