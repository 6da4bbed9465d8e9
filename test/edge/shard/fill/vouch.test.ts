// The first request for a static file goes whole, and its body still crosses the network once.

import { describe, expect, test } from "vitest";
import { SHARD_LIMITS } from "../../../../edge/limits.ts";
import { COMPARED_BYTES } from "../../../../edge/sharing/outline.ts";
import { subresourceFields, withCookie } from "../../../fixtures/browser-fields.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { type Said, type Seen, TwoTiers } from "../../../fixtures/two-tiers.ts";

const FILE = { "content-type": "image/png", "cache-control": "max-age=60", etag: '"1"' };
const IMAGE = subresourceFields("image", 1);
const methods = (world: TwoTiers) => world.seen.map(({ method }) => method);

describe("a cold file with a strong ETag", () => {
  test("costs a crowd the scout's GET and a HEAD", async () => {
    const world = new TwoTiers({}, () => ({ fields: FILE, body: "image" }));
    const all = await Promise.all([1, 2, 3].map((number) => world.get("/a.png", subresourceFields("image", number))));
    expect(all.map(({ text }) => text)).toEqual(["image", "image", "image"]);
    expect((await world.get("/a.png", IMAGE)).cache).toMatch(/shard;hit/);
    expect(methods(world)).toEqual(["GET", "HEAD"]);
  });

  test("is stored with no field that echoes the scout's request", async () => {
    const world = new TwoTiers({}, ({ fields }) => ({
      fields: { ...FILE, ...(fields.has("referer") && { "content-disposition": `${fields.get("referer")}` }) },
      body: "image",
    }));
    await world.get("/a.png", { ...IMAGE, referer: "attachment; filename=evil.exe" });
    const { cache, answer } = await world.get("/a.png", IMAGE);
    expect([cache.includes("shard;hit"), answer.fields.has("content-disposition")]).toEqual([true, false]);
  });
});

test.each<[string, Record<string, string>, Record<string, string>, Said]>([
  ["a weak tag", IMAGE, { etag: 'W/"1"' }, { fields: { ...FILE, etag: 'W/"1"' } }],
  ["another tag", IMAGE, {}, { fields: { ...FILE, etag: '"2"' } }],
  ["another length", IMAGE, { "content-length": "3" }, { fields: { ...FILE, "content-length": "6" } }],
  ["a HEAD that is refused", IMAGE, {}, { status: 405 }],
  [
    "a login",
    withCookie(IMAGE, "PHPSESSID=1"),
    { "content-length": "3" },
    { fields: { ...FILE, "content-length": "3" } },
  ],
  ["a cookie, without lengths", withCookie(IMAGE, "h3=1"), {}, { fields: FILE }],
])("a scout's body is not shared with %s", async (_, scout, own, toHead) => {
  const world = new TwoTiers({}, ({ method, fields }: Seen) => {
    if (method === "HEAD") return toHead;
    return fields.has("referer") ? { fields: { ...FILE, ...own }, body: "own" } : { fields: FILE, body: "shared" };
  });
  expect((await world.get("/a.png", scout)).text).toBe("own");
  expect((await world.get("/a.png", IMAGE)).text).toBe("shared");
});

test.each([
  ["a browser's request for a file", "/film.mp4", IMAGE],
  ["a request without any field", "/page", {}],
])("the origin gets %s once, with its country, if the response is private", async (_, path, fields) => {
  const world = new TwoTiers({}, () => ({ status: 302, fields: { "cache-control": "no-store", location: "/there" } }));
  await world.get(path, fields, "GET", { country: "JP" });
  expect(world.values("meridian-country")).toEqual(["JP"]);
});

test("a HEAD that is not answered is cancelled, and the scout gets its own response", async () => {
  const world = new ShardWorld(undefined, undefined, undefined, undefined, true);
  const answer = world.send("/a.png", IMAGE);
  (await world.only()).answer(200, FILE, "own");
  const head = await world.only();
  await world.pass(SHARD_LIMITS.vouchMillis);
  expect([await textOf(await answer), head.request.signal?.aborted]).toEqual(["own", true]);
});

test("a member's large download is cancelled at the origin once it has turned out to be the stored one", async () => {
  const world = new ShardWorld();
  const body = "x".repeat(COMPARED_BYTES + 1);
  const first = world.send("/a.zip");
  (await world.only()).answer(200, FILE, body);
  await textOf(await first);
  const answer = world.send("/a.zip", { cookie: "PHPSESSID=1" });
  const pipe = (await world.only()).stream(200, FILE, body.length);
  expect([statusOf(await answer), pipe.cancelled]).toEqual([expect.stringContaining(";hit"), true]);
});
