// What a prefetched first page says about its origin.

import { expect, test } from "vitest";
import { resultOf } from "../../../../control-plane/deploy/arrival/rehearsal.node.ts";

test.each([
  [502, "error", "no-origin"],
  [504, "error", "no-origin"],
  [503, "error", "skipped"],
  [404, "miss", "responded"],
])("a %i with the outcome %s counts as %s", (status, outcome, kind) => {
  expect(resultOf(status, outcome).kind).toBe(kind);
});
