// The shares of an isolate's memory.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { sharesOf } from "../../../config/runtime/memory-budget.ts";
import { MiB } from "../../../config/runtime/units.ts";
import { validate } from "../../../config/schema/validate.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../../edge/limits.ts";

const { least, most } = LIMITS.memoryMiB;

/** The errors of a configuration with this budget. */
function errorsWith(memoryMiB: number): readonly unknown[] {
  const checked = validate({
    origins: { site: { url: "https://origin.example" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "site" }],
    memoryMiB,
  });
  return checked.kind === "invalid" ? checked.errors : [];
}

test.each([least, 64, LIMITS.memoryMiB.default, most])(
  "all shares of %i MiB together are exactly that",
  (memoryMiB) => {
    const shares = Object.values(sharesOf(memoryMiB));
    expect(shares.reduce((total, share) => total + share, 0)).toBe(memoryMiB * MiB);
  },
);

test("by default, entries have 40 MiB, flights 16 and encoders 8", () => {
  const shares = { entries: 40 * MiB, flights: 16 * MiB, encoders: 8 * MiB };
  expect(sharesOf(LIMITS.memoryMiB.default)).toMatchObject(shares);
});

test("the largest budget is less than 85 percent of what the platform allows", () => {
  expect(most * MiB).toBeLessThan(0.85 * 128_000_000);
});

test("in the smallest budget, the largest entry fits, and an encoder", () => {
  const { entries, encoders } = sharesOf(least);
  expect(entries).toBeGreaterThan(EDGE_LIMITS.entryBytes + SHARD_LIMITS.entryHeadBytes);
  expect(encoders).toBeGreaterThanOrEqual(SHARD_LIMITS.encoderBytes);
});

test("a budget of nothing, or above these bounds, is refused, with the reason", () => {
  expect([errorsWith(least), errorsWith(most)]).toEqual([[], []]);
  expect([errorsWith(0), errorsWith(most + 1)]).toEqual([
    [{ path: "memoryMiB", detail: expect.stringContaining("must be 48 or more: 32 are for purges") }],
    [{ path: "memoryMiB", detail: expect.stringContaining("must be 100 or less: the platform resets an isolate") }],
  ]);
});
