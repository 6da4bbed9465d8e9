// Each mechanism for speed or load acts in a deployment: its situation keeps its bound with the production code, and
// exceeds it with the mechanism's mutant. A crash does not count as exceeding it.
// The second run, with new isolates, checks only the bounds: a mechanism may have nothing to add there.

import { describe, expect, test } from "vitest";
import { mutableScript } from "../cost/isolate.node.ts";
import { MUTATIONS, SPEED_MUTANTS } from "../sim/mutants.ts";
import { MECHANISMS } from "./mechanisms.node.ts";
import { IS_SECOND_RUN } from "./world-of-run.ts";

const scriptWith = await mutableScript();

describe.each(MECHANISMS)("$name", ({ mutant, situation, counts, atMost, play }) => {
  test(`${situation}: ${counts} is at most ${atMost}`, async () => {
    expect(await play(scriptWith())).toBeLessThanOrEqual(atMost);
  });

  if (IS_SECOND_RUN) return;
  test(`it is more with the mutant ${mutant}`, async () => {
    expect(MUTATIONS.map(({ name }) => name)).toContain(mutant);
    expect(await play(scriptWith(mutant))).toBeGreaterThan(atMost);
  });
});

test("every mutant for speed or load has a situation", () => {
  expect(SPEED_MUTANTS.filter(({ name }) => !MECHANISMS.some(({ mutant }) => mutant === name))).toEqual([]);
});
