// Each mutant lacks one safety mechanism, and the check that is there for that mechanism must notice it: in a run of the
// simulator, and in the small cases that name it. A crash or another check's finding does not count.

import { afterAll, expect, test } from "vitest";
import { CASES } from "./cases.ts";
import { catchMutant, recordedSeeds } from "./catching-seeds.node.ts";
import { MUTANTS, type Mutant } from "./mutants.ts";
import { Runner } from "./runner.node.ts";

const recorded = recordedSeeds();
const runner = new Runner();
afterAll(() => runner.close());

for (const mutant of MUTANTS.filter(({ caughtWithin }) => caughtWithin > 0)) {
  test(`${mutant.check} catches ${mutant.name}: ${mutant.breaks}`, async () => {
    const found = await catchMutant(runner, mutant, recorded[mutant.name]);
    expect(found?.check, `not caught within ${mutant.caughtWithin} seeds`).toBe(mutant.check);
  });
}

for (const small of CASES) {
  for (const [name, check] of Object.entries(small.catches)) {
    test(`${check} catches ${name} in some order of ${small.name}`, async () => {
      const { failed } = await runner.orders(small, { name, check });
      expect(failed?.check, "not caught in any order").toBe(check);
    });
  }
}

test("an unknown mutant is an error of the process that should run it", async () => {
  const unknown = { ...(MUTANTS[0] as Mutant), name: "unheard-of" };
  await expect(catchMutant(runner, unknown, 1)).rejects.toThrow("no mutant is called unheard-of");
});
