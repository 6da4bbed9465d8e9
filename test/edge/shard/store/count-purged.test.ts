// A dry run counts the entries that the purge would invalidate: fresh and stale ones, but not those that are already
// unusable.

import { expect, test } from "vitest";
import { dryRun } from "../../../../edge/shard/store/count-purged.ts";
import { ShardWorld } from "../../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "../steps.ts";

const PAGE = { kind: "url", url: "http://site.test/page" } as const;

/** A shard that holds two pages of four bytes each. */
async function holdingTwo() {
  const world = new ShardWorld();
  for (const path of ["/page", "/other"]) {
    await fetchWith(world, path, { "cache-control": "max-age=60" }, "text");
  }
  const count = () =>
    dryRun({ scopes: [PAGE] }, world.entries.of("shard:weur:0"), world.purgeState.purges, (url) => [url]);
  return { world, count };
}

test("a dry run counts the matching entries and their bytes", async () => {
  const { count } = await holdingTwo();
  expect(count()).toEqual({ v: 1, entries: 1, bytes: 4 });
});

test.each([
  ["nothing", "hard", 0],
  ["what is only stale", "soft", 1],
] as const)("after the purge itself it counts %s (%s)", async (_what, severity, entries) => {
  const { world, count } = await holdingTwo();
  pushPurge(world, PAGE, severity);
  expect(count().entries).toBe(entries);
});
