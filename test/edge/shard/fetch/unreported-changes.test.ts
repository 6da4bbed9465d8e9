// Fills of a URL for which some edge may still bypass the cache, and so would not report a change by an unsafe method.

import { expect, test } from "vitest";
import { navigationHeaders } from "../../../fixtures/browser-headers.ts";
import { ShardWorld, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith } from "../steps.ts";

const FRESH = { "cache-control": "max-age=600" };

function unreported(): ShardWorld {
  const world = new ShardWorld();
  world.areChangesReported = false;
  return world;
}

test("a later request does not join the fill", async () => {
  const world = unreported();
  const first = world.send("/page");
  const earlier = await world.only();
  const second = world.send("/page");
  const later = await world.only();
  earlier.respond(200, FRESH, "old");
  later.respond(200, FRESH, "new");
  expect([await textOf(await first), await textOf(await second)]).toEqual(["old", "new"]);
});

test("the response is not stored, even if it arrives when all edges report changes", async () => {
  const world = unreported();
  const first = world.send("/page");
  const slow = await world.only();
  world.areChangesReported = true;
  slow.respond(200, FRESH, "old");
  await textOf(await first);
  const second = await fetchWith(world, "/page", FRESH, "new");
  expect(await textOf(second)).toBe("new");
});

test.each([
  { areChangesReported: true, fills: 1 },
  { areChangesReported: false, fills: 0 },
])("a scout is followed by $fills fills if reported is $areChangesReported", async ({ areChangesReported, fills }) => {
  const world = Object.assign(new ShardWorld(), { areChangesReported });
  await textOf(await fetchWith(world, "/page", FRESH, "page", { requestHeaders: navigationHeaders(1) }));
  await world.settle();
  expect(world.requests).toHaveLength(fills);
});
