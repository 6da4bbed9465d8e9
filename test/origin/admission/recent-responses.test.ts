// Which of an origin's responses a shard retains to evaluate that origin's load.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { RecentResponses } from "../../../origin/admission/recent-responses.ts";

/** Adds 600 responses, one in each `interval`. */
function addSteady(recent: RecentResponses, interval: number, took: number): RecentResponses {
  for (let one = 1; one <= 600; one++) recent.add({ at: epochMillis(one * interval), took });
  return recent;
}

test.each([
  ["the last second's quick responses", 50, 10, 21],
  ["slow responses for as long as they took", 50, 3_000, 61],
  ["twelve responses of a quiet origin", 5_000, 10, 12],
  ["at most 512 responses of a busy origin", 1, 10, 512],
])("a shard keeps %s", (_name, interval, took, retained) => {
  expect(addSteady(new RecentResponses(), interval, took).slowerThan(0)).toBe(retained);
});
