// RFC 9111 section 4.3.5: the effect of a HEAD response on the stored response to a GET. Only a large one is
// renewed that way (head-as-get.ts).

import { describe, expect, test } from "vitest";
import { HEAD_FILL_BYTES } from "../../../../edge/shard/fetch/head-as-get.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "../steps.ts";

const LARGE = "x".repeat(HEAD_FILL_BYTES + 1);
const DATE = "Wed, 31 Dec 2025 00:00:00 GMT";
const FRESH = { "cache-control": "max-age=60", etag: '"a"' };

/** A world with a stored response that is now stale, or still fresh. */
async function worldWith(headers: Record<string, string>, age = 61_000): Promise<ShardWorld> {
  const world = new ShardWorld();
  await fetchWith(world, "/a", headers, LARGE);
  await world.pass(age);
  return world;
}

/** Sends a HEAD request that bypasses the store, and responds to it with these headers. */
async function head(world: ShardWorld, status: number, headers: Record<string, string>, more = {}): Promise<void> {
  const response = world.send("/a", { "cache-control": "no-cache", ...more }, {}, "HEAD");
  (await world.only()).respond(status, headers);
  await response;
  await world.settle();
}

async function isHit(world: ShardWorld): Promise<boolean> {
  const pending = world.send("/a");
  await world.settle();
  for (const call of world.requests.splice(0)) call.respond(200, FRESH, "new");
  const response = await pending;
  await textOf(response);
  return statusOf(response).includes(";hit");
}

describe("a HEAD with the stored validators", () => {
  test.each([
    ["a tag", { etag: '"a"' }],
    ["a date", { "last-modified": DATE }],
  ])("makes the stored GET fresh by %s, with its headers", async (_name, validator) => {
    const world = await worldWith({ "cache-control": "max-age=60", ...validator });
    await head(world, 200, { "cache-control": "max-age=60", ...validator, "x-new": "1" });
    const response = await world.send("/a");
    expect(statusOf(response)).toContain(";hit;ttl=60");
    expect(response.headers.get("x-new")).toBe("1");
    expect(await textOf(response)).toBe(LARGE);
  });

  test("deletes the entry if it must no longer be stored", async () => {
    const world = await worldWith(FRESH);
    await head(world, 200, { etag: '"a"', "cache-control": "no-store" });
    expect(await isHit(world)).toBe(false);
  });

  test("does not revive a response that a purge known only to the shield has invalidated", async () => {
    const world = await worldWith({ "cache-control": "max-age=60", "last-modified": DATE });
    const response = world.send("/a", { "cache-control": "no-cache" }, {}, "HEAD");
    const call = await world.only();
    const seen = world.purge({ kind: "url", url: "http://site.test/a" });
    const meta = { v: 1, answered: { outcome: "miss", by: "origin" }, cacheStatus: [], timings: {}, seen } as const;
    call.respond(200, { "cache-control": "max-age=60", "last-modified": DATE }, "", { meta });
    await response;
    await world.settle();
    world.push();
    expect(await isHit(world)).toBe(false);
  });

  test("does not revive a response that a purge has invalidated in the meantime", async () => {
    const world = await worldWith(FRESH);
    const response = world.send("/a", { "cache-control": "no-cache" }, {}, "HEAD");
    const call = await world.only();
    pushPurge(world, { kind: "url", url: "http://site.test/a" });
    call.respond(200, FRESH);
    await response;
    expect(await isHit(world)).toBe(false);
  });
});

describe("a HEAD with other validators", () => {
  test.each<[string, number, Record<string, string>]>([
    ["another tag", 200, { etag: '"b"' }],
    ["another date", 200, { etag: '"a"', "last-modified": "Fri, 02 Jan 2026 00:00:00 GMT" }],
    ["another length", 200, { etag: '"a"', "content-length": "5" }],
    ["that it is gone", 410, {}],
    ["that it is not there", 404, {}],
  ])("makes a fresh GET stale: %s", async (_name, status, headers) => {
    const world = await worldWith({ ...FRESH, "content-length": `${LARGE.length}` }, 1_000);
    await head(world, status, headers);
    expect(await isHit(world)).toBe(false);
  });
});

describe("a HEAD that proves nothing", () => {
  test("changes nothing without a validator", async () => {
    const stale = await worldWith({ "cache-control": "max-age=60" });
    await head(stale, 200, { "cache-control": "max-age=60" });
    expect(await isHit(stale)).toBe(false);
    const fresh = await worldWith({ "cache-control": "max-age=60" }, 1_000);
    await head(fresh, 200, { "cache-control": "max-age=60" });
    expect(await isHit(fresh)).toBe(true);
  });

  test.each([403, 500])("is one that fails with %d", async (status) => {
    const world = await worldWith(FRESH, 1_000);
    await head(world, status, { etag: '"b"' });
    expect(await isHit(world)).toBe(true);
  });

  test("is one for a single client", async () => {
    const world = await worldWith(FRESH, 1_000);
    await head(world, 200, { etag: '"b"' }, { cookie: "session=1" });
    expect(await isHit(world)).toBe(true);
  });

  test("is one for other bytes: another encoding has another length", async () => {
    const world = await worldWith({ ...FRESH, "content-length": `${LARGE.length}`, "content-encoding": "br" }, 1_000);
    await head(world, 200, { etag: '"a"', "content-length": "9" });
    expect(await isHit(world)).toBe(true);
  });
});

test.each([
  ["of a stored body is told where no header says it", "a body", 200, "6"],
  ["is not made up for a response that has none", "", 204, undefined],
] as const)("the length %s", async (_, body, status, length) => {
  const world = new ShardWorld();
  void world.send("/a");
  (await world.only()).respond(status, FRESH, body);
  await world.settle();
  const response = await world.send("/a", {}, {}, "HEAD");
  expect([statusOf(response), response.headers.get("content-length"), response.body.kind]).toEqual([
    expect.stringContaining(";hit"),
    length,
    "none",
  ]);
});

test("a date from the response's own second confirms nothing, to a HEAD or to a GET", async () => {
  const second = "Thu, 01 Jan 2026 00:00:00 GMT";
  const headers = { "cache-control": "max-age=60", "last-modified": second };
  const world = await worldWith({ ...headers, date: second });
  await head(world, 200, headers);
  void world.send("/a");
  expect((await world.only()).request.headers.has("if-modified-since")).toBe(false);
});
