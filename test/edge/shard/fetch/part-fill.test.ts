// Partial responses of an origin: what is stored, which requests they serve, and when two parts belong to one object
// (RFC 9111 sections 3.3 and 3.4, RFC 9110 section 15.3.7.3).

import { describe, expect, test } from "vitest";
import { CONFIG, ShardWorld, textOf } from "../../../fixtures/shard-world.ts";

const FRESH = { "cache-control": "max-age=60" };
const ALL = { ...CONFIG, routes: [{ name: "pages", origin: "shop", forward: "all" as const }] };

/** A world in which the origin has sent this part to a client that requested `range`. */
async function withPart(range: string, contentRange: string, body: string, headers: Record<string, string> = {}) {
  const world = new ShardWorld(ALL);
  const first = world.send("/a", { range });
  const call = await world.only();
  expect(call.request.headers.get("range")).toBe(range);
  call.respond(206, { ...FRESH, "content-range": contentRange, ...headers }, body);
  const response = await first;
  expect([response.status, await textOf(response)]).toEqual([206, body]);
  await world.settle();
  return world;
}

describe("a stored part", () => {
  test.each([
    ["bytes=5-7", "567", "bytes 5-7/10"],
    ["bytes=5-", "56789", "bytes 5-9/10"],
    ["bytes=-2", "89", "bytes 8-9/10"],
    ["bytes=-6", "456789", "bytes 4-9/10"],
  ])("serves %s", async (range, text, contentRange) => {
    const world = await withPart("bytes=-6", "bytes 4-9/10", "456789");
    const response = await world.send("/a", { range });
    expect([response.status, response.headers.get("content-range"), await textOf(response)]).toEqual([
      206,
      contentRange,
      text,
    ]);
    expect(world.requests).toHaveLength(0);
  });

  test("responds with 416 and serves HEAD, because its total length is known", async () => {
    const world = await withPart("bytes=-6", "bytes 4-9/10", "456789");
    expect((await world.send("/a", { range: "bytes=10-" })).status).toBe(416);
    expect((await world.send("/a", {}, {}, "HEAD")).headers.get("content-length")).toBe("10");
    expect(world.requests).toHaveLength(0);
  });

  test("does not serve requests beyond its bytes", async () => {
    for (const range of ["bytes=3-5", "bytes=-7", "bytes=0-"]) {
      const world = await withPart("bytes=-6", "bytes 4-9/10", "456789");
      void world.send("/a", { range });
      await world.only();
    }
  });

  test("that was truncated is stored up to its actual length", async () => {
    const world = await withPart("bytes=-6", "bytes 4-9/10", "45678");
    expect(await textOf(await world.send("/a", { range: "bytes=6-8" }))).toBe("678");
    void world.send("/a", { range: "bytes=-1" });
    await world.only();
  });

  test.each(["bytes 0-4/*", "bytes 0-10/10", "items 0-4/10", "nonsense"])(
    "is none if it says %s",
    async (contentRange) => {
      const world = await withPart("bytes=0-4", contentRange, "01234");
      void world.send("/a", { range: "bytes=0-1" });
      await world.only();
    },
  );

  test("is invalidated by a purge", async () => {
    const world = await withPart("bytes=-6", "bytes 4-9/10", "456789", { "cache-tag": "a" });
    world.purge({ kind: "tag", tag: "a" });
    world.push();
    void world.send("/a", { range: "bytes=5-7" });
    await world.only();
  });

  test("that covers the whole object is stored as the object", async () => {
    const world = await withWhole();
    expect(await textOf(await world.send("/a"))).toBe("0123456789");
  });
});

async function withWhole() {
  const world = new ShardWorld();
  const first = world.send("/a", { range: "bytes=2-3" });
  (await world.only()).respond(206, { ...FRESH, "content-range": "bytes 0-9/10" }, "0123456789");
  expect(await textOf(await first)).toBe("23");
  await world.settle();
  return world;
}

describe("the missing bytes", () => {
  test.each([
    ["bytes=0-4", "bytes 0-4/10", "01234", "bytes=5-", "bytes 5-9/10", "56789"],
    ["bytes=5-", "bytes 5-9/10", "56789", "bytes=0-4", "bytes 0-4/10", "01234"],
  ])("after %s are fetched alone, under the same tag", async (range, where, held, rest, whereRest, came) => {
    const world = await withPart(range, where, held, { etag: '"1"' });
    const whole = world.send("/a");
    const call = await world.only();
    expect([call.request.headers.get("range"), call.request.headers.get("if-range")]).toEqual([rest, '"1"']);
    call.respond(206, { ...FRESH, "content-range": whereRest, etag: '"1"' }, came);
    const response = await whole;
    expect([response.status, await textOf(response), response.headers.has("content-range")]).toEqual([
      200,
      "0123456789",
      false,
    ]);
    await world.settle();
    expect(await textOf(await world.send("/a", { range: "bytes=3-6" }))).toBe("3456");
    expect(world.requests).toHaveLength(0);
  });

  test.each([
    ["another tag", { etag: '"2"', "content-range": "bytes 5-9/10" }],
    ["a weak tag", { etag: 'W/"1"', "content-range": "bytes 5-9/10" }],
    ["no tag", { "content-range": "bytes 5-9/10" }],
    ["another length", { etag: '"1"', "content-range": "bytes 5-9/11" }],
    ["a gap", { etag: '"1"', "content-range": "bytes 6-9/10" }],
  ])("is not joined to what has %s: everything is fetched", async (_name, headers) => {
    const world = await withPart("bytes=0-4", "bytes 0-4/10", "01234", { etag: '"1"' });
    const whole = world.send("/a");
    (await world.only()).respond(206, { ...FRESH, ...headers } as Record<string, string>, "abcde");
    const all = await world.only();
    expect(all.request.headers.has("range")).toBe(false);
    all.respond(200, { ...FRESH, etag: '"2"' }, "abcdefghij");
    expect(await textOf(await whole)).toBe("abcdefghij");
  });

  test("are not joined if they are truncated", async () => {
    const world = await withPart("bytes=0-4", "bytes 0-4/10", "01234", { etag: '"1"' });
    const whole = world.send("/a");
    (await world.only()).respond(206, { ...FRESH, etag: '"1"', "content-range": "bytes 5-9/10" }, "567");
    (await world.only()).respond(200, { ...FRESH, etag: '"1"' }, "0123456789");
    expect(await textOf(await whole)).toBe("0123456789");
  });

  test("of another version are fetched as a whole object, which replaces the part", async () => {
    const world = await withPart("bytes=0-4", "bytes 0-4/10", "01234", { etag: '"1"' });
    const whole = world.send("/a");
    (await world.only()).respond(200, { ...FRESH, etag: '"2"' }, "abcdefghij");
    expect(await textOf(await whole)).toBe("abcdefghij");
    await world.settle();
    expect(await textOf(await world.send("/a", { range: "bytes=0-4" }))).toBe("abcde");
  });
});
