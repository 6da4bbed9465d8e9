// The benchmark of whole pages: the generated traffic, the options, and the smallest row on all four sides.
// Meridian's times are reported and never asserted here.

import { expect, test } from "vitest";
import { tripBetween } from "../log/places.ts";
import { afterInit, type InitRun } from "./after-init.node.ts";
import { reportOf } from "./report.ts";
import { compare, type Row, rowsOf, type Site } from "./rows.node.ts";

const rowOf = (name: string, ...args: string[]): Row => (rowsOf(["--only", name, ...args]) as Row[])[0] as Row;
const siteOf = (name: string, ...args: string[]): Site => rowOf(name, ...args).sites[0] as Site;
const stepsOf = (name: string, ...args: string[]) => siteOf(name, "--visits", "30", ...args).traffic.steps;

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

test("a worldwide row has three sites with their own places and visits, and the long one outlasts its pages", () => {
  const { sites } = rowOf("hours");
  expect(sites.map(({ origin }) => origin.at)).toEqual(["IAD", "LHR", "FRA"]);
  const hours = sites.map(({ traffic }) => (traffic.steps.at(-1)?.at ?? 0) / 3_600_000);
  expect(new Set(hours).size).toBe(3);
  expect(Math.min(...hours)).toBeGreaterThan(5);
});

test("the national site's visitors move with its origin", () => {
  expect(siteOf("national", "--origin-at", "nrt").origin.at).toBe("NRT");
  const steps = stepsOf("national", "--origin-at", "nrt");
  const near = steps.filter(({ colo }) => tripBetween(colo, "NRT") < 20);
  expect(near.length).toBeGreaterThan(steps.length / 2);
});

test("two sites' first views of a new page are pooled, and Meridian serves all 31 URLs of each", async () => {
  const row = rowOf("new-page");
  const comparison = await compare(...row.sites, siteOf("new-page", "--origin-at", "FRA"));
  const { direct, twoTiers, threeTiers, meridian, verdict } = comparison;
  const trip = 10 + (tripBetween("SYD", "IAD") + tripBetween("SYD", "FRA")) / 2;
  expect(direct).toMatchObject({ count: 2, mean: 3 * trip + 100 + 50 + trip + 5, originRequests: 62 });
  expect([twoTiers.originRequests, threeTiers.originRequests]).toEqual([62, 62]);
  expect(meridian.originRequests).toBeGreaterThanOrEqual(62);
  expect([verdict.refused, ...verdict.wrong.values()]).toEqual([0]);
  const report = reportOf(row, comparison);
  expect(report).toMatch(new RegExp(`Meridian\\D+${meridian.mean.toFixed(0)}\\D`));
  expect(report).toMatch(new RegExp(`to two tiers\\D+${(meridian.mean / twoTiers.mean).toFixed(2)}`));
});

test("with sameForAll, two visits cost the origin what they cost behind the ordinary CDN", async () => {
  const { direct, twoTiers, meridian } = await compare(siteOf("same-for-all", "--visits", "2"));
  expect(twoTiers.originRequests).toBeLessThan(direct.originRequests);
  expect(meridian.originRequests).toBe(twoTiers.originRequests);
});

test.each([
  ["static", [300, 300, 300]],
  ["static-longer", [300, 3_600, 86_400]],
  ["app-longer", [300, 3_600, 86_400]],
  ["wordpress-longer", [300, 3_600, 86_400]],
])("in the row %s, the rivals get init's TTLs for pages, scripts and pictures: %j", async (name, seconds) => {
  const { site, staleSeconds } = await afterInit(siteOf(name).init as InitRun);
  const requests = ["/posts/1", "/a.js", "/a.png"].map((target) => ({ method: "GET", target }));
  expect(requests.map((one) => site.lifetimeOf(one))).toEqual(seconds);
  expect(requests.map((one) => (site.hasRuledLifetime(one) ? staleSeconds : 0))).toEqual([3_600, 0, 0]);
});

test("with the guide's recipe, the rivals get a day for pages, scripts and pictures", async () => {
  const { site, routes } = await afterInit(siteOf("static-recipe").init as InitRun);
  const seconds = ["/posts/1", "/a.js", "/a.png"].map((target) => site.lifetimeOf({ method: "GET", target }));
  expect(seconds).toEqual([86_400, 86_400, 86_400]);
  expect(routes.map(({ sameForAll }) => sameForAll)).toEqual([true, undefined]);
});

test("the guide's route for an application's pictures saves origin requests", async () => {
  const before = await compare(siteOf("world", "--visits", "2"));
  const after = await compare(siteOf("world-recipe", "--visits", "2"));
  expect(after.meridian.originRequests).toBeLessThan(before.meridian.originRequests);
});

test("with the routes of init, Meridian gives the origin's responses", async () => {
  const { verdict } = await compare(siteOf("app-longer", "--visits", "2"));
  expect([verdict.refused, ...verdict.wrong.values()]).toEqual([0]);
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
