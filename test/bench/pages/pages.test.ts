// The benchmark of whole pages: the generated traffic, the options, and the smallest row through all three models.
// Meridian's times are reported and never asserted here.

import { expect, test } from "vitest";
import { tripBetween } from "../log/places.ts";
import { reportOf } from "./report.ts";
import { compare, type Row, rowsOf } from "./rows.node.ts";

const rowOf = (name: string, ...args: string[]): Row => (rowsOf(["--only", name, ...args]) as Row[])[0] as Row;
const stepsOf = (name: string, ...args: string[]) => rowOf(name, "--visits", "30", ...args).traffic.steps;

test("a visit's first view has 32 files and later ones have 12, and the first third of the visits is not counted", () => {
  const steps = stepsOf("world");
  const shapes = new Set(steps.map(({ kind, files }) => `${kind}: ${files.length}`));
  expect(shapes).toEqual(new Set(["first page: 32", "later page: 12"]));
  const counted = steps.filter(({ isFirst }) => isFirst).map(({ isCounted }) => isCounted);
  expect(counted).toEqual([...Array(10).fill(false), ...Array(20).fill(true)]);
});

test("the same seed gives the same visits, and another seed gives others", () => {
  expect(stepsOf("same-for-all", "--seed", "2")).toEqual(stepsOf("world", "--seed", "2"));
  expect(stepsOf("world", "--seed", "2")).not.toEqual(stepsOf("world"));
});

test("the national site's visitors move with its origin", () => {
  expect(rowOf("national", "--origin-at", "nrt").origin.at).toBe("NRT");
  const steps = stepsOf("national", "--origin-at", "nrt");
  const near = steps.filter(({ colo }) => tripBetween(colo, "NRT") < 20);
  expect(near.length).toBeGreaterThan(steps.length / 2);
});

test("a new page's first view costs the origin each of its 31 URLs, and Meridian answers all of them", async () => {
  const row = rowOf("new-page");
  const comparison = await compare(row);
  const { direct, ordinary, meridian, verdict } = comparison;
  const trip = 10 + tripBetween("SYD", "IAD");
  expect(direct).toMatchObject({ count: 1, mean: 3 * trip + 100 + 50 + trip + 5, originRequests: 31 });
  expect(ordinary.originRequests).toBe(31);
  expect(meridian.originRequests).toBeGreaterThanOrEqual(31);
  expect([verdict.refused, ...verdict.wrong.values()]).toEqual([0]);
  const report = reportOf(row, comparison);
  expect(report).toMatch(new RegExp(`Meridian\\D+${meridian.mean}\\D`));
  expect(report).toMatch(new RegExp(`to the ordinary CDN\\D+${(meridian.mean / ordinary.mean).toFixed(2)}`));
});

test("with sameForAll, two visits cost the origin what they cost behind the ordinary CDN", async () => {
  const { direct, ordinary, meridian } = await compare(rowOf("same-for-all", "--visits", "2"));
  expect(ordinary.originRequests).toBeLessThan(direct.originRequests);
  expect(meridian.originRequests).toBe(ordinary.originRequests);
});

test.each([
  ["only", "german"],
  ["seed", "1.5"],
  ["origin-at", "Frankfurt"],
  ["far-at", "oc"],
  ["visits", "1"],
  ["visits", "5001"],
])("--%s refuses %j, and says what it needs", (option, value) => {
  expect(() => rowsOf([`--${option}`, value])).toThrow(new RegExp(`^--${option} needs .+, not "${value}"`));
});
