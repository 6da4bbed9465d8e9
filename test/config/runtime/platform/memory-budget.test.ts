// The shares of an isolate's memory.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { lentToHashes, sharesOf } from "../../../../config/runtime/platform/memory-budget.ts";
import { bytes, MiB } from "../../../../config/runtime/units.ts";
import { validate } from "../../../../config/schema/validate.ts";
import { HASH_BYTES } from "../../../../control-plane/purge/hash-counters.ts";
import { PURGE_LIMITS } from "../../../../control-plane/purge/limits.ts";
import { EDGE_LIMITS } from "../../../../edge/limits.ts";
import { ENCODER_BYTES } from "../../../../edge/shard/encoding/encode.worker.ts";
import { ENTRY_HEAD_BYTES } from "../../../../edge/store/entries.ts";

const { min, max } = LIMITS.memoryMiB;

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

test.each([min, 64, LIMITS.memoryMiB.default, max])("all shares of %i MiB together are exactly that", (memoryMiB) => {
  const shares = Object.values(sharesOf(memoryMiB));
  expect(shares.reduce((total, share) => total + share, 0)).toBe(memoryMiB * MiB);
});

const textOf = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8");

test("the shares of the default are those of the table that explains them", () => {
  const rows = textOf("config/runtime/platform/memory-budget.ts").matchAll(/^\/\/ \| (\w+) +\| +(\d+) \|/gm);
  const table = Object.fromEntries([...rows].map(([, share, size]) => [share, Number(size) * MiB]));
  expect(sharesOf(LIMITS.memoryMiB.default)).toEqual(table);
});

test("stored responses get what the manual promises", () => {
  const [usual, small] = [LIMITS.memoryMiB.default, 64].map((memoryMiB) => sharesOf(memoryMiB).entries / MiB);
  expect(textOf("docs/reference/settings.md")).toContain(`get ${usual} MiB by default, and ${small} MiB at 64`);
});

test("the largest budget is less than 85 percent of what the platform allows", () => {
  expect(max * MiB).toBeLessThan(0.85 * 128_000_000);
});

test("in the smallest budget, the largest entry fits, and an encoder", () => {
  const { entries, encoders } = sharesOf(min);
  expect(entries).toBeGreaterThan(EDGE_LIMITS.entryBytes + ENTRY_HEAD_BYTES);
  expect(encoders).toBeGreaterThanOrEqual(ENCODER_BYTES);
});

test("a budget of nothing, or above these bounds, is refused, with the reason", () => {
  expect([errorsWith(min), errorsWith(max)]).toEqual([[], []]);
  const fixed = Object.values(LIMITS.memoryFixed).reduce((total, share) => total + share) / MiB;
  const refused = (reason: string) => [{ path: "memoryMiB", detail: expect.stringContaining(reason) }];
  expect(errorsWith(0)).toEqual(refused(`must be ${min} or more: ${fixed} are for purges`));
  expect(errorsWith(max + 1)).toEqual(refused(`must be ${max} or less: the platform resets an isolate`));
});

test("hashes of folded purges borrow from the entries, but never the room for the largest one", () => {
  const lentMiB = (hashes: number): number[] =>
    [min, 56, 61, max].map((budget) => lentToHashes(sharesOf(budget), bytes(hashes * HASH_BYTES)) / MiB);
  expect(lentMiB(PURGE_LIMITS.foldedHashes)).toEqual([0, 5, 8, 8]);
  expect(lentMiB(0)).toEqual([0, 0, 0, 0]);
});
