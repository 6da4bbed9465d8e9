// Which requests are counted for `meridian top`, logged, traced and shown to listeners.

import { describe, expect, test } from "vitest";
import type { TailLine } from "../../../config/runtime/metrics/tail.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { RequestRecord } from "../../../edge/observe/record.ts";
import { CLIENT_TRACES_BURST, CLIENT_TRACES_PER_SECOND, LineSample, Sampler } from "../../../edge/observe/sampler.ts";
import { recorded } from "./recorded.ts";

/** A sequence of request ids that is the same in each run. */
function ids(): () => string {
  let state = 1;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state.toString(16).padStart(32, "0");
  };
}

const { request: REQUEST, response: RESPONSE, line: LINE } = recorded();
const recordOf = (requestId: string, at = 0): RequestRecord =>
  new RequestRecord({ ...REQUEST, requestId }, { ...RESPONSE, respondedAt: epochMillis(at) });

describe("the sample for top", () => {
  /** The sum of weights, and the number of counted requests, in one second. */
  function second(sampler: Sampler, number: number, requests: number, nextId = ids()) {
    let [sum, counted] = [0, 0];
    for (let request = 0; request < requests; request += 1) {
      const weight = sampler.weigh(recordOf(nextId(), number * 1_000 + (request * 1_000) / requests));
      sum += weight;
      counted += weight > 0 ? 1 : 0;
    }
    return { sum, counted };
  }

  test("contains all requests while there are few", () => {
    const sampler = new Sampler();
    for (const number of [1, 2])
      expect(second(sampler, number, 40, () => "f".repeat(32))).toEqual({ sum: 40, counted: 40 });
  });

  test("contains a bounded number of many, which stand for all", () => {
    const sampler = new Sampler();
    expect(second(sampler, 1, 5_000).counted).toBe(200);
    const { sum, counted } = second(sampler, 2, 5_000);
    expect(counted).toBeLessThan(100);
    expect(sum).toBeGreaterThan(2_500);
    expect(sum).toBeLessThan(7_500);
    // After a quiet second it contains all again.
    expect(second(sampler, 4, 10)).toEqual({ sum: 10, counted: 10 });
  });
});

test("the log has its percentage of requests, and among them every one that Meridian chose to trace", () => {
  const sampler = new Sampler();
  const records = Array.from({ length: 10_000 }, ids()).map((requestId) => recordOf(requestId));
  const logged = records.filter((record) => sampler.isLogged(record, 10));
  const traced = records.filter((record) => sampler.trace(record, 1, epochMillis(0)) !== undefined);
  // Five standard deviations are 150 and 50.
  expect(Math.abs(logged.length - 1_000)).toBeLessThan(150);
  expect(Math.abs(traced.length - 100)).toBeLessThan(50);
  expect(traced.filter((record) => !logged.includes(record))).toEqual([]);
});

test("clients cannot have any number of requests traced, and do not displace Meridian's own choice", () => {
  const sampler = new Sampler();
  const count = (record: RequestRecord, now: number) =>
    Array.from({ length: 1_000 }, () => sampler.trace(record, 50, epochMillis(now))).filter(Boolean).length;
  const ofClient = (flags: string) =>
    recorded({ requestId: "1", headers: { traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-${flags}` } });
  expect(count(ofClient("01"), 0)).toBe(CLIENT_TRACES_BURST);
  expect(count(recordOf("1"), 0)).toBe(1_000);
  expect(count(ofClient("00"), 1_000)).toBe(0);
  expect(count(ofClient("01"), 1_000)).toBe(CLIENT_TRACES_PER_SECOND);
  expect(count(recordOf("f".repeat(32)), 1_000)).toBe(0);
});

describe("the sample for listeners", () => {
  const line = (at: number): TailLine => ({ ...LINE, at: epochMillis(at), requestId: `${at}` });

  test("a few requests are all in the sample, in the order of their arrival", () => {
    const sample = new LineSample();
    for (const at of [3, 1, 2]) sample.add(line(at), 5);
    expect(sample.take()).toEqual({ lines: [line(1), line(2), line(3)], omitted: 0 });
    expect(sample.take()).toEqual({ lines: [], omitted: 0 });
  });

  test("of many requests each has the same chance, and the others are counted", () => {
    const sample = new LineSample();
    const nextId = ids();
    const chosen = new Array<number>(100).fill(0);
    for (let round = 0; round < 2_000; round += 1) {
      for (let at = 0; at < 100; at += 1) sample.add({ ...LINE, at: epochMillis(at), requestId: nextId() }, 10);
      const { lines, omitted } = sample.take();
      expect([lines.length, omitted]).toEqual([10, 90]);
      for (const { at } of lines) chosen[at] = (chosen[at] ?? 0) + 1;
    }
    // 200 are expected for each; five standard deviations are 67.
    expect(Math.min(...chosen)).toBeGreaterThan(133);
    expect(Math.max(...chosen)).toBeLessThan(267);
  });

  test("requests of a report that was lost are counted in the next one", () => {
    const sample = new LineSample();
    sample.omit(7);
    sample.add(line(1), 5);
    expect(sample.take()).toEqual({ lines: [line(1)], omitted: 7 });
  });
});
