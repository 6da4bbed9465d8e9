// Which responses a shard asks its edge to report to the other regions.

import { expect, test } from "vitest";
import { CONFIG, ShardWorld, textOf } from "../../fixtures/shard-world.ts";

const PAGE = { "content-type": "text/html", "cache-control": "max-age=3600" };

test.each([
  ["a prefetch, which goes to all regions", undefined, undefined],
  ["a refill, which skips regions without visitors", { status: 200, allowsOrigins: false, vary: [] }, true],
])("the warm hint of a page's first visitor after %s", async (_, like, isNews) => {
  const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", warmRegions: "all" }] });
  const fetched = world.send("/tea", {}, { fill: { cookies: [], like }, isPrefetch: true });
  (await world.only()).respond(200, PAGE, "a page");
  await textOf(await fetched);
  expect((await world.send("/tea")).meta.isNews).toBe(isNews);
});
