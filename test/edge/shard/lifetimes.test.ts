// What lifetimes mean for clients and for the origin's load: slow responses, wrong clocks and stale windows.

import { describe, expect, test } from "vitest";
import { navigationHeaders } from "../../fixtures/browser-headers.ts";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const HOUR = 3_600_000;

/** Lets two visitors request a page, after which it is stored if it may be. */
async function fill(world: TwoTiers): Promise<void> {
  for (const number of [1, 2]) await world.get("/a", navigationHeaders(number));
  world.seen.length = 0;
}

test.each(["public, s-maxage=1", "max-age=1, must-revalidate"])(
  "a response with %j that takes longer than that serves all who wait, time after time",
  async (control) => {
    const world = new ShardWorld();
    const respond = async (body: string): Promise<void> => {
      const call = await world.only();
      await world.pass(1_300);
      call.respond(200, { "content-type": "text/html", "cache-control": control }, body);
    };
    const crowd = () => Promise.all([1, 2, 3, 4].map((n) => world.send("/a", navigationHeaders(n)).then(textOf)));
    const cold = crowd();
    await respond("scout");
    await respond("first");
    expect((await cold).sort()).toEqual(["first", "first", "first", "scout"]);
    await world.settle();
    const later = crowd();
    await respond("second");
    expect(new Set(await later)).toEqual(new Set(["second"]));
  },
);

describe.each([
  ["slow", -HOUR],
  ["fast", HOUR],
])("an origin whose clock is an hour %s", (_, offset) => {
  test.each<[string, object, (at: (later: number) => string) => Record<string, string>]>([
    ["max-age", {}, () => ({ "cache-control": "s-maxage=60" })],
    ["Expires", {}, (at) => ({ expires: at(60_000) })],
    ["Last-Modified", {}, (at) => ({ "last-modified": at(-600_000) })],
    ["the route", { ttl: { edgeSeconds: 60 } }, () => ({})],
  ])("has the lifetime that %s gives", async (_, route, headersAt) => {
    const at = (later: number): string => new Date(world.shield.now + offset + later).toUTCString();
    const world: TwoTiers = new TwoTiers(route, () => ({ headers: { date: at(0), ...headersAt(at) } }));
    await fill(world);
    const costs: number[] = [];
    for (const pause of [59_000, 1_000]) {
      await world.pass(pause);
      await world.get("/a", navigationHeaders(3));
      costs.push(world.seen.length);
    }
    expect(costs).toEqual([0, 1]);
  });
});

describe("behind a host that has had a response in its own cache for a day", () => {
  const PAGE = { "content-type": "text/html", "cache-control": "public, max-age=0, must-revalidate" };
  /** The origin's requests so far after each pause and visit. */
  async function costsAfter(world: TwoTiers, pauses: readonly number[]): Promise<number[]> {
    const costs: number[] = [];
    for (const pause of pauses) {
      await world.pass(pause);
      await world.get("/a", navigationHeaders(3));
      costs.push(world.seen.length);
    }
    return costs;
  }
  function hosted(ttl: object, headers: Record<string, string>): TwoTiers {
    const world: TwoTiers = new TwoTiers({ ttl }, (seen) => {
      const age = `${86_400 + Math.floor((world.shield.now - start) / 1_000)}`;
      const said = seen.headers.has("if-none-match") ? { status: 304 } : { body: "<!doctype html><p>Tea" };
      return { ...said, headers: { ...headers, etag: '"a"', age } };
    });
    const start = world.shield.now;
    return world;
  }

  test.each([
    ["pageSeconds", PAGE],
    ["edgeSeconds", PAGE],
    ["defaultSeconds", { "content-type": "application/json" }],
    ["fileSeconds", { "content-type": "text/css" }],
  ])("%s counts from each fetch and each 304", async (setting, headers) => {
    const world = hosted({ [setting]: 60 }, headers);
    await fill(world);
    expect(await costsAfter(world, [59_000, 1_000, 59_000, 1_000])).toEqual([0, 1, 1, 2]);
  });

  test("a region that fills from the shield gets only the rest of the lifetime", async () => {
    const world = hosted({ pageSeconds: 60 }, PAGE);
    await fill(world);
    await world.pass(40_000);
    world.moveToColdRegion();
    expect(await costsAfter(world, [0, 19_000, 1_000])).toEqual([0, 0, 1]);
  });

  test.each([
    ["the origin's own lifetime", { pageSeconds: 60 }, { ...PAGE, "cache-control": "max-age=600" }],
    ["a route's lifetime of zero", { edgeSeconds: 0 }, PAGE],
  ])("%s is used up", async (_, ttl, headers) => {
    const world = hosted(ttl, headers);
    await fill(world);
    expect(await costsAfter(world, [0, 0])).toEqual([1, 2]);
  });
});

test("stale-while-revalidate without a value serves stale after each lifetime, although a 304 would drop it", async () => {
  const world = new TwoTiers({}, ({ headers }) =>
    headers.has("if-none-match")
      ? { status: 304, headers: { "cache-control": "public, max-age=60, s-maxage=60", etag: 'W/"a"' } }
      : { headers: { "cache-control": "s-maxage=60, stale-while-revalidate", etag: 'W/"a"' }, body: "page" },
  );
  await fill(world);
  for (const refreshes of [1, 2, 3]) {
    await world.pass(HOUR);
    expect((await world.get("/a", navigationHeaders(3))).cache).toMatch(/shard;hit.*refreshing/);
    expect(world.seen).toHaveLength(refreshes);
  }
});
