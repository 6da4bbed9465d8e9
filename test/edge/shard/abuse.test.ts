// Malicious clients, failing origins and crossing messages in a shard. Each test is one interleaving or attack that
// once succeeded.

import { describe, expect, test } from "vitest";
import { KiB } from "../../../config/runtime/units.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";
import { metaOf } from "../tier/messages.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const FRESH = { "cache-control": "max-age=60" };
const FORWARDS_ALL = { ...CONFIG, routes: [{ name: "pages", origin: "shop", forward: "all" as const }] };

describe("a shared fill", () => {
  test("its body never goes to a request for another variant, even before it is stored", async () => {
    const world = new ShardWorld(FORWARDS_ALL);
    const tenants = ["one", "two", "two", "one"];
    const all = tenants.map((tenant) => world.send("/a", { "x-tenant": tenant }));
    const first = await world.only();
    const pipe = first.stream(200, { ...FRESH, vary: "x-tenant" });
    pipe.write(`for ${first.request.headers.get("x-tenant")}`);
    const second = await world.only();
    second.respond(200, { ...FRESH, vary: "x-tenant" }, `for ${second.request.headers.get("x-tenant")}`);
    pipe.end();
    expect(await Promise.all((await Promise.all(all)).map(textOf))).toEqual(tenants.map((tenant) => `for ${tenant}`));
  });

  test("an origin that limits its requests (429) does not cost the stored response", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", FRESH, "one");
    const reload = world.send("/a", { "cache-control": "no-cache" });
    (await world.only()).respond(429, { "retry-after": "60" }, "slow down");
    expect(await textOf(await reload)).toBe("one");
    const next = world.send("/a");
    await world.settle();
    expect(world.requests).toEqual([]);
    expect(await textOf(await next)).toBe("one");
  });

  test("a shared error page is no longer counted among unfinished bodies", async () => {
    const world = new ShardWorld();
    const before = flightMemory.held;
    const response = await fetchWith(world, "/a", {}, "sorry", { status: 500 });
    expect(await textOf(response)).toBe("sorry");
    await world.settle();
    expect(flightMemory.held).toBe(before);
  });

  test("that a purge by tag invalidates is abandoned at once, even while its body arrives", async () => {
    const world = new ShardWorld();
    const request = world.send("/a");
    const before = await world.only();
    pushPurge(world, { kind: "tag", tag: "shoes" });
    const pipe = before.stream(200, { ...FRESH, "cache-tag": "shoes" });
    pipe.write("old");
    (await world.only()).respond(200, { ...FRESH, "cache-tag": "shoes" }, "new");
    pipe.end();
    expect(await textOf(await request)).toBe("new");
  });

  test("ends if the next tier violates its contract, and the next request starts another", async () => {
    const world = new ShardWorld();
    const first = world.send("/a");
    (await world.only()).break();
    expect((await first).status).toBe(502);
    expect(world.shard.flights).toBe(0);
    const second = await fetchWith(world, "/a", FRESH, "hello");
    expect(await textOf(second)).toBe("hello");
  });

  test("a body that silently stops fails in time, and no longer blocks its key", async () => {
    const world = new ShardWorld();
    const first = world.send("/a");
    const pipe = (await world.only()).stream(200, FRESH);
    pipe.write("part");
    const text = textOf(await first);
    const ended = expect(text).rejects.toThrow("paused");
    await world.settle();
    await world.pass(120_000);
    await ended;
    expect(pipe.cancelled).toBe(true);
    expect(world.shard.flights).toBe(0);
  });

  test("twenty thousand hits on a stale entry during its refresh take no place from waiting requests", async () => {
    const world = new ShardWorld();
    const policy = { "cache-control": "max-age=1, stale-while-revalidate=10" };
    await fetchWith(world, "/a", policy, "old");
    await world.pass(5_000);
    for (let hit = 0; hit < 10_050; hit += 1) await world.send("/a");
    await world.pass(9_000);
    const waiting = await fetchWith(world, "/a", policy, "new");
    expect(await textOf(waiting)).toBe("new");
  });

  test("a refresh without waiting requests cancels the body of a response that is not stored", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=1, stale-while-revalidate=60" }, "old");
    await world.pass(5_000);
    await world.send("/a");
    const pipe = (await world.only()).stream(200, { "cache-control": "no-store" });
    await world.settle();
    expect(pipe.cancelled).toBe(true);
  });

  test("a flight that was replaced by another stores nothing after an unsafe method either", async () => {
    const world = new ShardWorld();
    void world.send("/a");
    const older = await world.only();
    pushPurge(world, { kind: "url", url: "http://site.test/a" }, "soft");
    void world.send("/a");
    const newer = await world.only();
    await fetchWith(world, "/a", {}, "", { method: "POST", status: 204 });
    for (const call of [newer, older]) call.respond(200, FRESH, "from before the change");
    await world.settle();
    expect(world.entries.held.items).toBe(0);
  });
});

describe("one client's own request", () => {
  const COOKIE = { cookie: "junk=1" };

  test("a reload with a cookie does not remove the entry for other clients", async () => {
    const world = new ShardWorld();
    await textOf(await fetchWith(world, "/a", { ...FRESH, etag: '"1"' }, "ours"));
    await world.settle();
    const reload = world.send("/a", { ...COOKIE, "cache-control": "no-cache" });
    (await world.only()).respond(304, { ...FRESH, etag: '"1"' });
    expect(await textOf(await reload)).toBe("ours");
    expect(statusOf(await world.send("/a"))).toContain("hit");
    const another = world.send("/a", { cookie: "session=1", "cache-control": "no-cache" });
    (await world.only()).respond(200, { "cache-control": "private" }, "mine");
    expect(await textOf(await another)).toBe("mine");
    expect(statusOf(await world.send("/a"))).toContain("hit");
  });

  test("its personal response does not affect others: they still share one fill", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", FRESH, "mine", { requestHeaders: COOKIE });
    const all = Array.from({ length: 100 }, () => world.send("/a"));
    (await world.only()).respond(200, FRESH, "ours");
    expect(new Set(await Promise.all((await Promise.all(all)).map(textOf)))).toEqual(new Set(["ours"]));
  });

  test("a response from the shield's store is not relayed after a purge that it does not cover", async () => {
    const world = new ShardWorld();
    const response = world.send("/a", COOKIE);
    const first = await world.only();
    pushPurge(world, { kind: "tag", tag: "t" });
    const meta = metaOf({ outcome: "hit", by: "shield" }, { seen: {} });
    first.respond(200, { ...FRESH, "cache-tag": "t" }, "purged", { meta });
    const next = await world.only();
    next.respond(200, { ...FRESH, "cache-tag": "t" }, "new", { meta: { ...meta, seen: next.request.vector } });
    expect(await textOf(await response)).toBe("new");
  });
});

describe("validators", () => {
  test("of a body that a purge has invalidated confirm nothing, although the next tier knows the purge and has the same tag", async () => {
    const world = new ShardWorld();
    await textOf(await fetchWith(world, "/a", { ...FRESH, etag: '"same"' }, "old"));
    await world.settle();
    await world.pass(61_000);
    const response = world.send("/a");
    const confirming = await world.only();
    pushPurge(world, { kind: "url", url: "http://site.test/a" });
    const meta = metaOf({ outcome: "miss", by: "origin" }, { seen: world.purgeState.vector });
    confirming.respond(304, { ...FRESH, etag: '"same"' }, "", { meta });
    const again = await world.only();
    expect(again.request.headers.has("if-none-match")).toBe(false);
    again.respond(200, { ...FRESH, etag: '"same"' }, "new", { meta });
    expect(await textOf(await response)).toBe("new");
  });
});

describe("a purge", () => {
  test("also removes the marker of an uncacheable URL: its requests share one fill again", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "no-store" }, "x");
    pushPurge(world, { kind: "url", url: "http://site.test/a" });
    for (let index = 0; index < 5; index += 1) void world.send("/a");
    await world.only();
  });
});

describe("slow readers", () => {
  test("of completely received bodies do not prevent other bodies from being stored", async () => {
    const world = new ShardWorld();
    const before = flightMemory.held;
    const readers = [];
    for (let index = 0; index < 6; index += 1) {
      const pending = world.send(`/large/${index}`);
      const pipe = (await world.only()).stream(200, FRESH);
      const response = await pending;
      if (response.body.kind === "stream") readers.push(response.body.open());
      for (let chunk = 0; chunk < 110; chunk += 1) pipe.write(new Uint8Array(64 * KiB));
      pipe.end();
      for (let round = 0; round < 20; round += 1) await world.settle();
    }
    await textOf(await fetchWith(world, "/small", FRESH, "small"));
    await world.settle();
    expect(statusOf(await world.send("/small"))).toContain("hit");
    for (const reader of readers) reader.cancel();
    expect(flightMemory.held).toBe(before);
  });

  test("at the same place delay no one and are not cut off", async () => {
    const world = new ShardWorld();
    const both = [world.send("/large"), world.send("/large")];
    const pipe = (await world.only()).stream(200, FRESH, 9 * 1024 * KiB);
    const readers = (await Promise.all(both)).map((response) => {
      if (response.body.kind !== "stream") throw new Error("a large body is streamed");
      return response.body.open();
    });
    for (let chunk = 0; chunk < 144; chunk += 1) pipe.write(new Uint8Array(64 * KiB));
    pipe.end();
    await world.settle();
    await world.pass(10_001);
    for (const reader of readers) expect((await reader.read())?.byteLength).toBe(64 * KiB);
    for (const reader of readers) reader.cancel();
    await world.settle();
  });
});
