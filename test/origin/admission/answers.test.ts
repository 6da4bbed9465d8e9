// Which of an origin's responses a shard retains to evaluate that origin's load.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { Answers } from "../../../origin/admission/answers.ts";

/** Adds 600 responses, one in each `interval`. */
function addSteady(answers: Answers, interval: number, took: number): Answers {
  for (let one = 1; one <= 600; one++) answers.add({ at: epochMillis(one * interval), took });
  return answers;
}

test.each([
  ["the last second's quick answers", 50, 10, 21],
  ["slow answers for as long as they took", 50, 3_000, 61],
  ["twelve answers of a quiet origin", 5_000, 10, 12],
  ["at most 512 answers of a busy origin", 1, 10, 512],
])("a shard keeps %s", (_name, interval, took, retained) => {
  expect(addSteady(new Answers(), interval, took).slowerThan(0)).toBe(retained);
});
