// The one rule for what is left of a lease, at both of its ends.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { timeLeft } from "../../../edge/tier/lease.ts";

test.each([
  [999, 0],
  [1_000, 2_000],
  [2_999, 1],
  [3_000, 0],
  [3_001, 0],
])("at %i, a lease from 1000 until 3000 has %i ms left", (now, left) => {
  expect(timeLeft({ from: epochMillis(1_000), until: epochMillis(3_000) }, epochMillis(now))).toBe(left);
});
