// Comparisons of simulated runs: how often equal ones look different, and whether slower ones are found. Then the gate.

import { describe, expect, it } from "vitest";
import { type ComparableRun, compareRuns } from "../../../../control-plane/latency/compare/compare.ts";
import {
  exceeding,
  isChecked,
  isMachineToBlame,
  parseSlowdownLimit,
  type SlowdownLimit,
} from "../../../../control-plane/latency/compare/slowdown-limit.ts";
import { seeded } from "../../hub/seeded.ts";

const KINDS = ["cold", "warm", "direct"] as const;
const PLACES = ["Toronto", "London", "Sapporo"];

/**
 * A run as networks make them: times spread by a fifth around their median, one in twenty is much slower, and in half
 * of the runs there is a busy moment, an eighth of the run long, in which all are.
 */
function simulatedRun(random: () => number, slowdown = 1, samples = 100): ComparableRun {
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const busyFrom = (random() < 0.5 ? random() : 1) * samples;
  const time = (_: unknown, index: number): number =>
    50 *
    slowdown *
    Math.exp(0.2 * normal()) *
    (random() < 0.05 ? 4 : 1) *
    (index >= busyFrom && index < busyFrom + samples / 8 ? 3 : 1);
  const series = () => ({ times: Array.from({ length: samples }, time) });
  return {
    places: PLACES.map((name) => ({ name, series: Object.fromEntries(KINDS.map((kind) => [kind, series()])) })),
  };
}
const limit = (text: string): SlowdownLimit => parseSlowdownLimit(text) as SlowdownLimit;

describe("two runs", () => {
  it("that are equal seldom look different, however many series they have", () => {
    const random = seeded(1);
    let different = 0;
    for (let pair = 0; pair < 200; pair++) {
      const { changes } = compareRuns(simulatedRun(random), simulatedRun(random), [50, 90]);
      expect(changes).toHaveLength(18);
      if (changes.some(({ verdict }) => verdict !== "unclear")) different++;
    }
    expect(different / 200).toBeLessThanOrEqual(0.05);
  });

  it("of which one is 60 % slower look different in nearly every series", () => {
    const random = seeded(2);
    const verdicts = Array.from({ length: 50 }, () =>
      compareRuns(simulatedRun(random), simulatedRun(random, 1.6), [50]).changes.map(({ verdict }) => verdict),
    ).flat();
    expect(verdicts.filter((verdict) => verdict === "slower").length / verdicts.length).toBeGreaterThan(0.95);
    expect(verdicts).not.toContain("faster");
  });

  it("are compared by the names of their places, and what the later one lacks is reported", () => {
    const before = simulatedRun(seeded(3));
    const after = { places: [...before.places].reverse().filter(({ name }) => name !== "London") };
    const { changes, lost } = compareRuns(before, after, [50]);
    expect(changes.map(({ place, before: was, after: is }) => [place, is / was])).toEqual(
      ["Toronto", "Sapporo"].flatMap((place) => KINDS.map(() => [place, 1])),
    );
    expect(lost).toEqual(KINDS.map((kind) => ({ place: "London", kind })));
  });

  it("have no verdict if one of them has too few times", () => {
    const verdicts = (samples: number) => {
      const { changes } = compareRuns(simulatedRun(seeded(4)), simulatedRun(seeded(5), 100, samples), [50]);
      return changes.map(({ verdict, least }) => [verdict, least === null]);
    };
    expect(verdicts(3)).toEqual(Array(9).fill(["slower", false]));
    expect(verdicts(1)).toEqual(Array(9).fill(["unclear", true]));
  });
});

describe("a limit", () => {
  it.each([
    ["p90+10%", { percentile: 90, kinds: ["cold", "warm"] }, 110],
    ["p90>+10%", { percentile: 90 }, 110],
    ["warm:p50+5ms", { percentile: 50, kinds: ["warm"] }, 105],
    ["direct: p99 + 2.5 %", { percentile: 99, kinds: ["direct"] }, 102.5],
  ])("%s is read", (text, expected, allowed) => {
    expect(parseSlowdownLimit(text)).toMatchObject(expected);
    expect(parseSlowdownLimit(text)?.allowed(100)).toBeCloseTo(allowed);
  });

  it.each(["p90", "p95+10%", "p90+10", "p90-10%", "hot:p90+10%", "+10%", ""])("%j is none", (text) => {
    expect(parseSlowdownLimit(text)).toBeUndefined();
  });

  it("is never exceeded by an equal run in 200 pairs, and always by one twice as slow", () => {
    const random = seeded(5);
    const count = (slowdown: number): number =>
      Array.from({ length: 200 }, () => {
        const comparison = compareRuns(simulatedRun(random), simulatedRun(random, slowdown), [50, 90]);
        return ["p50+10%", "p90+10%"].some((text) => exceeding(comparison, limit(text)).length > 0);
      }).filter(Boolean).length;
    expect(count(1)).toBe(0);
    expect(count(2)).toBe(200);
  });

  it("is unchecked if a series is missing or too small, or nothing is comparable", () => {
    const before = simulatedRun(seeded(8));
    const check = (after: ComparableRun, text = "p90+10%") =>
      isChecked(compareRuns(before, after, [50, 90]), limit(text));
    expect(check(before)).toBe(true);
    expect(check(simulatedRun(seeded(9), 1, 1))).toBe(false);
    expect(check({ places: before.places.slice(1) })).toBe(false);
    expect(check({ places: [] })).toBe(false);
    const withoutDirect = {
      places: before.places.map(({ name, series: { cold, warm } }) => ({
        name,
        series: { ...(cold && { cold }), ...(warm && { warm }) },
      })),
    };
    expect(check(withoutDirect)).toBe(true);
    expect(check(withoutDirect, "direct:p90+10%")).toBe(false);
  });

  it("concerns its own kind and percentile only", () => {
    const random = seeded(6);
    const comparison = compareRuns(simulatedRun(random), simulatedRun(random, 3), [50, 90]);
    expect(exceeding(comparison, limit("warm:p50+10%")).map(({ kind, percentile }) => `${kind} ${percentile}`)).toEqual(
      PLACES.map(() => "warm 50"),
    );
    expect(exceeding(comparison, limit("p50+900%"))).toEqual([]);
  });
});

it("a machine that is overloaded, or has more to do than before, may be the reason of a slowdown", () => {
  expect(isMachineToBlame({ machineBusy: 0.3 }, { machineBusy: 0.6 })).toBe(true);
  expect(isMachineToBlame({ machineBusy: 0.6 }, { machineBusy: 0.7 })).toBe(false);
  expect(isMachineToBlame({ machineBusy: 0.9 }, { machineBusy: 0.3 })).toBe(false);
  expect(isMachineToBlame({ machineBusy: 0.95 }, { machineBusy: 0.95 })).toBe(true);
});
