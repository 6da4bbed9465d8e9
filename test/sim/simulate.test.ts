// Two thousand runs of the whole CDN with faults find nothing; first-seeds.test.ts has the first 200. Each mutant,
// which lacks one safety mechanism, is caught within its number of seeds. `npm run simulate` continues from there.

import { describe, expect, test } from "vitest";
import { search } from "./fleet.node.ts";
import { MUTANTS, type Mutant } from "./mutants.ts";

const FIRST = 201;
const SEEDS = 1_800;

/** The finding, with the command that prints its trace. */
const described = (failed: Awaited<ReturnType<typeof search>>["failed"]): string | undefined =>
  failed && `${failed.check}: ${failed.detail}\nThe story: npm run simulate -- --seed ${failed.seed}`;

test(`${SEEDS} seeds from ${FIRST} find no broken guarantee`, async () => {
  const { runs, purges, requests, edge, failed } = await search(FIRST, SEEDS, undefined, 2);
  expect(described(failed)).toBeUndefined();
  expect(runs).toBe(SEEDS);
  // The runs must contain the relevant events.
  expect(purges).toBeGreaterThan(3 * SEEDS);
  expect(requests).toBeGreaterThan(30 * SEEDS);
  for (const [how, responses] of Object.entries(edge)) expect(responses, how).toBeGreaterThan(SEEDS / 20);
});

// One process for each: a process that loads the product takes as long as dozens of seeds.
describe.concurrent("each mutant is caught", () => {
  test.each(MUTANTS.filter(({ caughtWithin }) => caughtWithin > 0))("$name: $breaks", async (mutant: Mutant) => {
    const { failed, runs } = await search(1, mutant.caughtWithin, mutant, 1);
    expect(failed, `not caught within ${runs} seeds`).toBeDefined();
  });

  test("an unknown mutant is an error of the process that should run it", async () => {
    await expect(search(1, 1, { ...(MUTANTS[0] as Mutant), name: "unheard-of" }, 1)).rejects.toThrow("unheard-of");
  });
});

test("the same seed gives exactly the same run", async () => {
  const { planOf } = await import("./families.ts");
  const { simulate } = await import("./world.ts");
  const [one, other] = [await simulate(planOf(6), true), await simulate(planOf(6), true)];
  expect(other.story).toEqual(one.story);
  expect(one.story.length).toBeGreaterThan(100);
});
