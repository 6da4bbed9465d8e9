// When `top` names `sameForAll`, and that following it halves the origin's load.

import { expect, test } from "vitest";
import { subresourceHeaders } from "../../fixtures/browser-headers.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, followed, printed, uncommented } from "./owner.ts";

const ALL = { name: "all", origin: "shop" };

async function visited(routes: object[], { files = 64, visits = 2, query = "" } = {}) {
  const cdn = new TwoTiers(routes, ({ path }) => ({
    headers: { "content-type": path === "/" ? "text/html" : "image/png", "cache-control": "max-age=3600" },
  }));
  await cdn.get("/");
  for (let file = 0; file < files; file += 1)
    for (let visit = 0; visit < visits; visit += 1)
      await cdn.get(`/tiles/${file}.png${query}`, subresourceHeaders("image", visit));
  return cdn;
}

test("many new files get a route with the word, once the owner confirms its condition", async () => {
  const before = await visited([ALL]);
  const text = printed(adviceOn(before));
  expect(text).toContain("Only if the origin sends these files to everybody alike");
  expect(followed([ALL], text)).toEqual([ALL]);
  const routes = followed([ALL], uncommented(text));
  expect(routes).toMatchObject([{ match: { paths: ["/tiles/*"] }, sameForAll: true }, ALL]);
  const after = await visited(routes);
  expect(before.seen.length - after.seen.length).toBe(64);
  expect(adviceOn(after)).toEqual([]);
});

test("the advice does not claim to help against query strings", async () => {
  const advice = adviceOn(await visited([ALL], { query: "?v=1" }));
  expect(printed(advice)).toContain("sameForAll");
  expect(advice.flatMap(({ causes }) => causes)).toEqual(["new"]);
});

test.each([
  ["a few files", {}, { files: 8 }],
  ["files that are requested once", {}, { visits: 1 }],
  ["a route that contradicts it", { unknownCookies: "origin" }, {}],
  ["an owner who has declined", { sameForAll: false }, {}],
])("it is not named for %s", async (_, route, traffic) => {
  expect(printed(adviceOn(await visited([{ ...ALL, ...route }], traffic)))).not.toContain("sameForAll");
});
