// The first runs of the whole CDN with faults, which include every family, find nothing. `npm run simulate` tries more,
// and mutants.test.ts runs the seeds that catch mutants.

import { expect, test } from "vitest";
import { simulatorWith } from "./bundle.node.ts";
import { search } from "./fleet.node.ts";
import type { Step } from "./plan.ts";
import { BEGINS, FAR, NEAR, requestAt } from "./steps.ts";

const SEEDS = 200;

/** The finding, with the command that prints its trace. */
const described = (failed: Awaited<ReturnType<typeof search>>["failed"]): string | undefined =>
  failed && `${failed.check}: ${failed.detail}\nThe story: npm run simulate -- --seed ${failed.seed}`;

test(`the first ${SEEDS} seeds find no broken guarantee`, async () => {
  const { runs, purges, requests, edge, failed } = await search(1, SEEDS, { processes: 1 });
  expect(described(failed)).toBeUndefined();
  expect(runs).toBe(SEEDS);
  // The runs must contain the relevant events.
  expect(purges).toBeGreaterThan(2 * SEEDS);
  expect(requests).toBeGreaterThan(30 * SEEDS);
  for (const [how, responses] of Object.entries(edge)) expect(responses, how).toBeGreaterThan(5);
});

test("the same seed gives exactly the same run", async () => {
  const { planOf, simulate } = await simulatorWith(undefined);
  const [one, other] = [await simulate(planOf(6), true), await simulate(planOf(6), true)];
  expect(other.story).toEqual(one.story);
  expect(one.story.length).toBeGreaterThan(100);
});

test("the plan of repeated fills advances an edge's clock that lags too far for its bound", async () => {
  const { planOf, simulate } = await simulatorWith(undefined);
  expect((await simulate(planOf(94_002_486, "repeated-fills"), false)).findings).toEqual([]);
});

test.each([
  ["is edited after its first scout", 20_951_036, undefined],
  ["stays private", 1, "crowds"],
  ["becomes cacheable", 8, "crowds"],
] as const)("without Vary: Cookie, analytics cookies cost no request at a page that %s", async (_, seed, family) => {
  const { planOf, simulate } = await simulatorWith(undefined);
  expect((await simulate(planOf(seed, family), false)).findings).toEqual([]);
});

test("an edge asks the origin if every response of the shields expires on its way to a cut-off shard", async () => {
  const { planOf, simulate } = await simulatorWith(undefined);
  const plan = planOf(1, "cut-off");
  // Neither region has a lease. Each fill leaves the shield in time, and is older than a lease when it arrives.
  const steps: Step[] = [
    ...[NEAR, FAR].map((region): Step => ({ at: 0, kind: "deafen", region, for: plan.lasts })),
    { ...requestAt(BEGINS, FAR), visitor: "program" },
  ];
  const links = { ...plan.links, edge: 1, held: 0, slowCalls: { from: 0, there: 0, back: 700 } };
  const slowObject = { object: 0, takes: 1_500 };
  const { findings, story } = await simulate({ ...plan, shields: [NEAR], links, slowObject, steps }, true);
  expect(story.join("\n")).toMatch(/for (\w+): 503 \S+purged-while-filling.*edge:weur: fetch \d+ leaves for \1\b/s);
  expect(findings).toEqual([]);
});

test.each([
  ["had expired before they left", "the-store-as-an-origin", 8],
  ["were still valid", "a-date-proves-without-a-lease", 189],
])("a cut-off shard has no excuse for giving up if its shield's responses %s", async (_, mutant, seed) => {
  const { planOf, simulate } = await simulatorWith(mutant);
  const { findings } = await simulate(planOf(seed, "cut-off"), false);
  expect(findings.map(({ check }) => check)).toContain("gave-up-for-nothing");
});

test("guests pass the limiter while their edges find the origin late, and skip it again after it has recovered", async () => {
  const { planOf, simulate } = await simulatorWith(undefined);
  const plan = planOf(1, "late-guests");
  const { findings, story } = await simulate(plan, true);
  const senders = story
    .filter((line) => Number.parseInt(line, 10) < plan.lasts)
    .flatMap((line) => /(edge|shard):.* fetch \d+ leaves/.exec(line)?.[1] ?? []);
  // The first requests are scouts.
  expect(senders.filter((sender, index) => sender !== senders[index - 1])).toEqual(["shard", "edge", "shard", "edge"]);
  expect(findings).toEqual([]);
});
