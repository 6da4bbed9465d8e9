// Purges of an origin that lags behind: how a shard, as either tier, handles old content that arrives after the purge,
// and new content. In each test, the origin first returns the old version.

import { expect, test } from "vitest";
import { MiB } from "../../../../config/runtime/units.ts";
import { bodyOf, bytesOf, LargeOrigin, untilDone } from "../../../fixtures/large-origin.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith, isStored, pushPurge } from "../steps.ts";

const URL = { kind: "url", url: "http://site.test/a" } as const;
const old = { "cache-control": "max-age=600", etag: '"v1"' };
const young = { "cache-control": "max-age=600", etag: '"v2"' };

/** A world in which `/a` was stored, and then purged with these options. The shard has applied the purge. */
async function purged(wishes: Parameters<ShardWorld["purge"]>[2], severity: "soft" | "hard" = "hard") {
  const world = new ShardWorld();
  await textOf(await fetchWith(world, "/a", old, "old"));
  pushPurge(world, URL, severity, wishes);
  return world;
}
/** Sends a request, responds to it for the tier above, and returns the result. */
async function filled(
  world: ShardWorld,
  headers: Record<string, string>,
  body: string,
  tier: "shard" | "shield" = "shard",
) {
  const sent = world.send("/a", {}, { tier });
  const call = await world.only();
  call.respond(body === "" ? 304 : 200, headers, body);
  const response = await sent;
  const text = await textOf(response);
  await world.settle();
  return { response, text, status: statusOf(response), call };
}

test("without a settle time the old bytes are stored again", async () => {
  const world = await purged({});
  expect((await filled(world, old, "old")).status).toContain("stored");
  expect(await textOf(await world.send("/a"))).toBe("old");
});

test.each(["shard", "shield"] as const)("with one, a %s releases them without storing them", async (tier) => {
  const world = await purged({ settleSeconds: 10 });
  const got = await filled(world, old, "old", tier);
  expect([got.text, got.status]).toEqual(["old", `meridian-${tier};fwd=uri-miss;fwd-status=200;detail=settling`]);
  expect(got.response.meta).toMatchObject({ settling: true });
  expect(got.response.meta).not.toHaveProperty("personal");
  expect(await isStored(world)).toBe(false);
});

test("a response is stored if it was fetched after the settle time, and not if it was fetched a moment before its end", async () => {
  const world = await purged({ settleSeconds: 10 });
  await world.pass(9_999);
  const sent = world.send("/a");
  const late = await world.only();
  await world.pass(1);
  late.respond(200, old, "old");
  expect(statusOf(await sent)).toContain("detail=settling");
  expect((await filled(world, young, "new")).status).toContain("stored");
  expect(await textOf(await world.send("/a"))).toBe("new");
});

test("all waiting requests share the one fetch, and requests that arrive after its header do not", async () => {
  const world = await purged({ settleSeconds: 10 });
  const waiting = Array.from({ length: 300 }, () => world.send("/a"));
  const pipe = (await world.only()).stream(200, old, 6);
  const responses = await Promise.all(waiting);
  expect(responses.map(({ meta }) => meta.settling)).toEqual(new Array(300).fill(true));
  const texts = Promise.all(responses.map(textOf));
  pipe.write("old");
  const later = await fetchWith(world, "/a", young, "new");
  expect(await textOf(later)).toBe("new");
  pipe.write("old");
  pipe.end();
  expect(new Set(await texts)).toEqual(new Set(["oldold"]));
  expect(await isStored(world)).toBe(false);
});

test("a shard whose own settle time is over, or that does not know the purge, follows the shield", async () => {
  const world = new ShardWorld();
  const sent = world.send("/a");
  const call = await world.only();
  const shield = await purged({ settleSeconds: 10 });
  const above = (await filled(shield, old, "old", "shield")).response;
  call.respond(200, old, "old", { meta: above.meta });
  expect(statusOf(await sent)).toContain("detail=settling");
  expect((await sent).meta).toMatchObject({ settling: true });
  expect(await isStored(world)).toBe(false);
});

test("new bytes are stored at once if the purge identifies the old ones", async () => {
  const world = await purged({ settleSeconds: 10, minVersion: { notEtags: ['"v1"'] } });
  // Compressed copies of the old version have such a tag.
  expect((await filled(world, { ...old, etag: 'W/"v1"' }, "old")).status).toContain("settling");
  expect((await filled(world, young, "new")).status).toContain("stored");
  expect(await isStored(world)).toBe(true);
});

test("or by their date", async () => {
  const world = await purged({ settleSeconds: 10, minVersion: { lastModified: new ShardWorld().now } });
  const dated = (text: string) => ({ "cache-control": "max-age=600", "last-modified": text });
  expect((await filled(world, dated("Wed, 31 Dec 2025 23:59:59 GMT"), "old")).status).toContain("settling");
  expect((await filled(world, { "cache-control": "max-age=600" }, "undated")).status).toContain("settling");
  expect((await filled(world, dated("Thu, 01 Jan 2026 00:00:00 GMT"), "new")).status).toContain("stored");
});

test("an origin that confirms old bytes after a soft purge does not make them fresh again", async () => {
  const world = await purged({ settleSeconds: 10 }, "soft");
  const confirmed = await filled(world, old, "");
  expect([confirmed.text, confirmed.call.request.headers.get("if-none-match")]).toEqual(["old", '"v1"']);
  expect(confirmed.status).toContain("detail=settling");
  expect((await filled(world, young, "new")).text).toBe("new");
});

test("neither does its response to a HEAD", async () => {
  const world = await purged({ settleSeconds: 10 }, "soft");
  await fetchWith(world, "/a", old, "", { method: "HEAD", requestHeaders: { "cache-control": "no-cache" } });
  expect((await filled(world, young, "new")).text).toBe("new");
});

test("a tag that is known only from the response counts too", async () => {
  const world = new ShardWorld();
  pushPurge(world, { kind: "tag", tag: "t" }, "hard", { settleSeconds: 10 });
  expect((await filled(world, { ...old, "cache-tag": "t" }, "old")).status).toContain("settling");
  expect(await isStored(world)).toBe(false);
});

test("nothing of a large object is stored either, whole or in part", async () => {
  const world = new ShardWorld();
  const origin = new LargeOrigin(5 * MiB);
  pushPurge(world, URL, "hard", { settleSeconds: 10 });
  const get = async (headers: Record<string, string>) => {
    const response = await untilDone(world, origin, world.send("/a", headers));
    return { response, bytes: await untilDone(world, origin, bodyOf(response)) };
  };
  const part = await get({ range: "bytes=100-199" });
  expect(Buffer.from(part.bytes).equals(bytesOf(1, 100, 199))).toBe(true);
  expect(part.response.meta).toMatchObject({ settling: true });
  const whole = await get({});
  expect([whole.bytes.byteLength, whole.response.meta.settling]).toEqual([5 * MiB, true]);
  origin.version = 2;
  expect(Buffer.from((await get({ range: "bytes=100-199" })).bytes).equals(bytesOf(2, 100, 199))).toBe(true);
  expect(Buffer.from((await get({})).bytes).equals(bytesOf(2, 0, 5 * MiB - 1))).toBe(true);
  await world.pass(10_000);
  await get({});
  const before = origin.requests.length;
  await get({ range: "bytes=100-199" });
  expect(origin.requests.length).toBe(before);
});
