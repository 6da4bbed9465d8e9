// Hubs without visitors, under the platform's rules for alarms (hub-node.ts). The first seeds of simulate.test.ts have
// only a few such runs.

import { expect, test } from "vitest";
import { simulatorWith } from "./bundle.node.ts";

const SEEDS = [1, 2, 3, 4, 5, 6];

const { planOf, simulate } = await simulatorWith(undefined);

/** How often a trace has a line that ends with `text`. */
const countIn = (story: readonly string[], text: string): number => story.filter((line) => line.endsWith(text)).length;

test.each(SEEDS)("evicted hubs repair a region that was away, and then rest (seed %i)", async (seed) => {
  const { findings, story } = await simulate(planOf(seed, "quiet-repairs"), true);
  expect(findings).toEqual([]);
  expect(countIn(story, "hub:weur starts")).toBeGreaterThan(3);
});

test.each(SEEDS)("the hub of a removed region gets its alarm, and then rests (seed %i)", async (seed) => {
  const { findings, story } = await simulate(planOf(seed, "removed-hubs"), true);
  expect(findings).toEqual([]);
  const removal = story.findIndex((line) => line.includes('"kind":"configure","region":"apac"'));
  expect(countIn(story.slice(removal), "hub:apac handles its alarm")).toBeGreaterThan(0);
});
