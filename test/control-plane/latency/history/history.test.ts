// The history of runs: what a line keeps, how the latest run is evaluated, and the file's limit.

import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { millis } from "../../../../config/runtime/units.ts";
import { historyLine, readHistory, trendsOf } from "../../../../control-plane/latency/history/history.ts";
import { appendToHistory, readHistoryFile } from "../../../../control-plane/latency/history/history-file.node.ts";
import { repeatEvery } from "../../../../control-plane/latency/history/schedule.ts";
import type { LatencyReport } from "../../../../control-plane/latency/report.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { reportOf } from "../report-of.ts";

const lineOf = (p50: number, changes: Partial<LatencyReport> = {}): string =>
  historyLine(reportOf({ warm: p50 }, changes));
const historyOf = (...p50s: number[]) => readHistory(p50s.map((p50) => lineOf(p50)).join("\n")).runs;

describe("the latest run", () => {
  const nineteen = Array.from({ length: 19 }, (_, index) => 10 + index);

  it.each([
    ["slower", [...nineteen, 29]],
    ["usual", [...nineteen, 28]],
    ["usual", [...nineteen, 10]],
    ["faster", [...nineteen, 9]],
    ["too-few", [...nineteen.slice(1), 99]],
  ])("is %s", (latest, p50s) => {
    expect(trendsOf(historyOf(...p50s), 100)).toMatchObject([{ kind: "warm", latest, p50: p50s }]);
  });

  it("is compared with the runs of the same URL at the same rate", () => {
    const lines = [lineOf(1), lineOf(2, { url: "http://other/" }), lineOf(3, { perSecond: 50 }), lineOf(4)];
    const trends = trendsOf(readHistory(lines.join("\n")).runs, 100);
    expect(trends.map(({ p50 }) => p50)).toEqual([[1, 4], [2], [3]]);
  });

  it("is compared with at most so many", () => {
    expect(trendsOf(historyOf(1, 2, 3, 4), 3)).toMatchObject([{ p50: [2, 3, 4], usualP50: 2 }]);
  });
});

it("damaged lines are left out, and named", () => {
  expect(readHistory(`${lineOf(1)}\n{"v":1\nnull\n{"v":2}\n${lineOf(2)}\n`)).toMatchObject({
    runs: { length: 2 },
    skipped: [2, 3, 4],
  });
});

it("the file never exceeds its limit for long, and keeps the newest lines whole", async () => {
  const file = join(temporaryFolder(), "new", "latency.jsonl");
  expect(await readHistoryFile(file)).toBe("");
  for (let run = 0; run < 100; run++) {
    await appendToHistory(file, `{"run":${run}}`, 200);
    expect(statSync(file).size).toBeLessThanOrEqual(200);
  }
  const runs = readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line).run);
  expect(runs.at(-1)).toBe(99);
  expect(runs.length).toBeGreaterThan(5);
  expect(runs).toEqual(runs.map((_, index) => runs[0] + index));
});

it("a run that takes too long skips the times that pass, and the next one is on time", async () => {
  let now = 0;
  const begun: number[] = [];
  const clock = {
    now: () => millis(now),
    until: async (at: number) => {
      now = at;
    },
  };
  const run = async (): Promise<void> => {
    begun.push(now);
    now += begun.length === 2 ? 250 : 30;
  };
  await repeatEvery(millis(100), clock, run, () => begun.length === 4);
  expect(begun).toEqual([0, 100, 400, 500]);
});
