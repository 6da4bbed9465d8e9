// The differential test with fixed seeds (docs/testing.md). `npm run differential` tries more sites, with new seeds.

import { expect, test } from "vitest";
import { startMeridian } from "../differential/caches/meridian.node.ts";
import { tryCache } from "../differential/caches/trial.node.ts";
import { failuresIn } from "../differential/checks/failures.ts";

const FIRST_SEED = 1;
const SITES = 80;

test("visitors of generated sites get the origin's answers, at the promised cost", { timeout: 300_000 }, async () => {
  const runs = await tryCache(startMeridian, FIRST_SEED, SITES);
  expect(runs).toHaveLength(SITES);
  const failures = failuresIn(runs, "meridian");
  expect(failures.length, failures.join("\n\n")).toBe(0);
});
