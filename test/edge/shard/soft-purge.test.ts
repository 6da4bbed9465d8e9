// After a soft purge, clients that accept stale responses get one, while a single request revalidates in the
// background. Clients that do not accept one wait for that same request.

import { expect, test } from "vitest";
import { ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const URL_A = { kind: "url", url: "http://site.test/a" } as const;
const KIND = { "cache-control": "max-age=600, stale-while-revalidate=60", etag: '"1"' };
const STRICT = { "cache-control": "max-age=600, must-revalidate", etag: '"1"' };

async function softlyPurged(headers: Record<string, string>): Promise<ShardWorld> {
  const world = new ShardWorld();
  await fetchWith(world, "/a", headers, "old");
  await world.settle();
  pushPurge(world, URL_A, "soft");
  return world;
}
const crowd = (world: ShardWorld) => Promise.all(Array.from({ length: 100 }, () => world.send("/a")));

test("a hundred later requests are served stale at once, and one of them refreshes the entry", async () => {
  const world = await softlyPurged(KIND);
  const stale = await crowd(world);
  expect(new Set(stale.map(({ meta }) => meta.answered.outcome))).toEqual(new Set(["stale"]));
  expect(await textOf(stale[0] as (typeof stale)[0])).toBe("old");

  const refresh = await world.only();
  expect(refresh.request.headers.get("if-none-match")).toBe('"1"');
  refresh.respond(200, { ...KIND, etag: '"2"' }, "new");
  await world.settle();
  const [after] = await crowd(world);
  expect([statusOf(after as NonNullable<typeof after>), await textOf(after as NonNullable<typeof after>)]).toEqual([
    expect.stringContaining(";hit;"),
    "new",
  ]);
  expect(world.requests).toEqual([]);
});

test("a revalidated response is fresh again, and later requests do not revalidate it once more", async () => {
  const world = await softlyPurged(KIND);
  await crowd(world);
  (await world.only()).respond(304, { ...KIND });
  await world.settle();
  expect((await crowd(world)).map(({ meta }) => meta.answered.outcome)).toEqual(Array(100).fill("hit"));
  expect(world.requests).toEqual([]);
});

test("a failed refresh leaves it stale, and the next request tries again", async () => {
  const world = await softlyPurged(KIND);
  await crowd(world);
  (await world.only()).fail();
  await world.settle();
  const again = await world.send("/a");
  expect([again.meta.answered.outcome, await textOf(again)]).toEqual(["stale", "old"]);
  expect((await world.only()).request.headers.get("if-none-match")).toBe('"1"');
});

test.each([
  ["must be revalidated", STRICT, {}],
  ["is at the shield", KIND, { tier: "shield" }],
] as const)("what %s is fetched first, once for all who wait", async (_, headers, context) => {
  const world = await softlyPurged(headers);
  const waiting = Promise.all(Array.from({ length: 100 }, () => world.send("/a", {}, context)));
  (await world.only()).respond(200, { ...headers, etag: '"2"' }, "new");
  const responses = await waiting;
  expect(responses.filter(({ meta }) => meta.answered.outcome === "stale")).toEqual([]);
  expect(await textOf(responses[99] as (typeof responses)[0])).toBe("new");
  expect(world.requests).toEqual([]);
});
