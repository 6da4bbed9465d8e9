// The owner of a segment, and the other requests of its route.

import { expect, test } from "vitest";
import { CONFIG, ShardWorld, statusOf } from "../../../fixtures/shard-world.ts";
import { fetchWith } from "../steps.ts";

const SEGMENT = { index: 0, total: 3_000_000, size: 1_048_576, variant: "", etag: '"a"', tags: [] };

test("pages of a route are stored even if the route's first request was for a segment", async () => {
  const world = new ShardWorld();
  const segment = world.raw("/big.mp4", {}, { segment: SEGMENT });
  (await world.only()).fail();
  await segment;

  await fetchWith(world, "/page", { "cache-control": "max-age=60" }, "hello");
  await world.settle();
  expect(statusOf(await world.send("/page"))).toMatch(/hit/);
});

test.each([503, 429])(
  "an origin's %i for a segment does not mean that the object has been replaced",
  async (status) => {
    const world = new ShardWorld();
    const segment = world.raw("/big.mp4", {}, { segment: SEGMENT });
    (await world.only()).respond(status, {}, "later");
    expect(await segment).toMatchObject({ status: 502 });
  },
);

const FORWARDING = { ...CONFIG, routes: [{ name: "pages", origin: "shop", forward: "all" as const }] };

test("if the route forwards everything, the requests that waited for a refused segment share one more fetch", async () => {
  const world = new ShardWorld(FORWARDING);
  const getSegment = () => world.raw("/big.mp4", {}, { segment: SEGMENT });
  const first = getSegment();
  await world.settle();
  const others = [getSegment(), getSegment()];
  (await world.only()).respond(429, {}, "later");
  expect(await first).toMatchObject({ status: 502 });
  (await world.only()).respond(429, {}, "later");
  expect(await Promise.all(others)).toMatchObject([{ status: 502 }, { status: 502 }]);
  expect(world.requests).toEqual([]);
});

test.each([
  ["Accept", 206],
  ["X-Forwarded-For", 412],
])("a segment that varies by %s results in %i", async (vary, status) => {
  const world = new ShardWorld(FORWARDING);
  const segment = world.raw("/big.mp4", {}, { segment: SEGMENT });
  const headers = { etag: '"a"', "content-range": "bytes 0-1048575/3000000", vary };
  (await world.only()).stream(206, headers, SEGMENT.size);
  await world.settle();
  expect(await segment).toMatchObject({ status });
});
