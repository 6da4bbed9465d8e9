// Which caches `status` lists, and what it advises.

import { expect, test } from "vitest";
import { sharesOf } from "../../../config/runtime/platform/memory-budget.ts";
import { MiB } from "../../../config/runtime/units.ts";
import type { CacheRow } from "../../../control-plane/api/observe/cache-sizes.ts";
import type { Terminal } from "../../../control-plane/cli/terminal.node.ts";
import { cacheLines, formatFill, type ListedCaches } from "../../../control-plane/cli/text/caches-text.node.ts";
import { forTerminal, ownColours } from "../../../control-plane/cli/text/colours.node.ts";
import { formatRatio } from "../../../control-plane/dashboard/format.ts";

function row(region: string, cache: CacheRow["cache"], ratio: number, capacityBytes = 40 * MiB): CacheRow {
  const fill = { ratio, capacityBytes, usedBytes: ratio * capacityBytes };
  return { region, cache, fill, evictedFresh: 0, evictedExpired: 0, refused: 0, verdict: "large enough" };
}

const tooSmall = (cache: CacheRow): CacheRow => ({ ...cache, evictedFresh: 21, verdict: "too small" });

function textOf(rows: readonly CacheRow[], listed: ListedCaches = "notable", isColorSupported = false): string {
  const terminal = { colours: ownColours({ isColorSupported }) } as Terminal;
  return forTerminal(cacheLines(rows, listed, terminal).join("\n")).trim();
}

const namesIn = (text: string): readonly string[] => text.match(/^\w+ (memory|disk|edge)\b/gm) ?? [];

const MIXED: readonly CacheRow[] = [
  row("wnam", "memory", 0.89),
  row("wnam", "disk", 0.9),
  { ...row("weur", "memory", 0.5), evictedExpired: 3, verdict: "TTLs end first" },
  tooSmall(row("enam", "memory", 0.99)),
  row("enam", "disk", 0.3),
];

test("caches with room take one line", () => {
  expect(textOf([row("weur", "memory", 0.2), row("weur", "disk", 0)])).toBe(
    "The 2 caches are large enough. To list all: npx meridian status --verbose",
  );
});

test("caches that evict or are nearly full are listed, those that are too small first", () => {
  expect(namesIn(textOf(MIXED))).toEqual(["enam memory", "wnam disk", "weur memory"]);
  expect(textOf(MIXED)).toContain("The other 2 caches are large enough.");
});

test("all caches are listed on request", () => {
  expect(namesIn(textOf(MIXED, "all"))).toHaveLength(MIXED.length);
  expect(textOf(MIXED, "all")).not.toContain("--verbose");
});

test("too small is bold, and a warning only if no disk is behind the memory, listed or not", () => {
  const [bold, yellow] = ["\u001b[1m", "\u001b[33m"];
  expect(textOf(MIXED, "notable", true)).toContain(`${bold}too small`);
  expect(textOf(MIXED, "notable", true)).not.toContain(yellow);
  expect(textOf(MIXED.slice(0, -1), "notable", true)).toContain(`${bold}${yellow}too small`);
});

test.each([
  [48, 0, true],
  [80, 0, true],
  [81, 0, false],
  [96, 0, false],
  [96, 9, false],
  [100, 0, false],
])("with memoryMiB: %i, no disk and %i MiB lent, more memory is advised: %s", (memoryMiB, lentMiB, isAdvised) => {
  const text = textOf([tooSmall(row("weur", "memory", 1, sharesOf(memoryMiB).entries - lentMiB * MiB))]);
  expect(text).toContain("Add a disk cache");
  expect(text.includes("memoryMiB")).toBe(isAdvised);
});

test.each([
  [48, true],
  [96, false],
])("with memoryMiB: %i and a disk, more memory is advised: %s", (memoryMiB, isAdvised) => {
  const text = textOf([tooSmall(row("weur", "memory", 1, sharesOf(memoryMiB).entries)), row("weur", "disk", 0.1)]);
  expect(text.includes("memoryMiB")).toBe(isAdvised);
});

test("there is no verdict before any cache has reported", () => {
  expect(textOf([{ ...row("weur", "edge", 0), fill: undefined }])).toBe("");
});

test("a region that has lent much of its memory is not taken for a small setting", () => {
  expect(textOf([tooSmall(row("weur", "memory", 1, 20 * MiB)), row("enam", "memory", 0)])).not.toContain("memoryMiB");
});

test.each([0.0001, 0.0005, 0.314, 0.9996])("status and the dashboard show the fill %d alike", (share) => {
  expect(formatFill(share)).toBe(formatRatio(share));
});
