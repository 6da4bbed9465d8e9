// A shard from the request to the release: coalescing, purges, staleness, and the requests that a stored response
// serves.

import { describe, expect, test } from "vitest";
import { EMPTY_VECTOR } from "../../../control-plane/purge/vector.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";
import { metaOf } from "../tier/messages.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const FRESH = { "cache-control": "max-age=60" };
const URL_A = { kind: "url", url: "http://site.test/a" } as const;

describe("storing and coalescing", () => {
  test("the second request is served from the first one's entry", async () => {
    const world = new ShardWorld();
    const first = await fetchWith(world, "/a", FRESH, "hello");
    expect(await textOf(first)).toBe("hello");
    await world.settle();
    const second = await world.send("/a");
    expect(await textOf(second)).toBe("hello");
    expect(statusOf(second)).toMatch(/hit;ttl=60/);
    expect(world.requests).toHaveLength(0);
  });

  test("five hundred requests for a cold object make one fill", async () => {
    const world = new ShardWorld();
    const all = Array.from({ length: 500 }, () => world.send("/a"));
    (await world.only()).respond(200, FRESH, "hello");
    const texts = await Promise.all((await Promise.all(all)).map(textOf));
    expect(new Set(texts)).toEqual(new Set(["hello"]));
    expect(world.requests).toHaveLength(0);
  });

  test("followers read along while the body is still arriving", async () => {
    const world = new ShardWorld();
    const leader = world.send("/a");
    const pipe = (await world.only()).stream(200, FRESH);
    pipe.write("one ");
    await leader;
    await world.settle();
    const follower = await world.send("/a");
    pipe.write("two");
    pipe.end();
    expect(await textOf(follower)).toBe("one two");
    expect(statusOf(follower)).toContain("collapsed");
  });

  test("a leader that disconnects does not affect the others, and the entry is stored", async () => {
    const world = new ShardWorld();
    const leader = world.send("/a");
    const follower = world.send("/a");
    const pipe = (await world.only()).stream(200, FRESH);
    const response = await leader;
    if (response.body.kind === "stream") response.body.open().cancel();
    pipe.write("body");
    pipe.end();
    expect(await textOf(await follower)).toBe("body");
    await world.settle();
    expect(statusOf(await world.send("/a"))).toContain("hit");
  });

  test("a truncated body is never stored, and ends with an error for all readers", async () => {
    const world = new ShardWorld();
    const leader = world.send("/a");
    const pipe = (await world.only()).stream(200, FRESH, 100);
    pipe.write("part");
    pipe.end();
    await expect(textOf(await leader)).rejects.toThrow("4 of 100 bytes");
    await world.settle();
    void world.send("/a");
    expect((await world.only()).request.method).toBe("GET");
  });

  test("an uncacheable response goes to its client only, and the others fetch their own in parallel", async () => {
    const world = new ShardWorld();
    const all = Array.from({ length: 5 }, () => world.send("/a"));
    (await world.only()).respond(200, { "cache-control": "private" }, "yours");
    await world.settle();
    expect(world.requests).toHaveLength(4);
    world.requests.splice(0).forEach((call, index) => {
      call.respond(200, { "cache-control": "private" }, `own ${index}`);
    });
    const texts = await Promise.all((await Promise.all(all)).map(textOf));
    expect(new Set(texts).size).toBe(5);
  });

  test("requests for an uncacheable URL do not queue behind each other for a while", async () => {
    const world = new ShardWorld();
    for (let count = 0; count < 2; count += 1) {
      await fetchWith(world, "/a", { "cache-control": "no-store" }, "x");
    }
    void world.send("/a");
    void world.send("/a");
    await world.settle();
    expect(world.requests).toHaveLength(2);
    world.requests.splice(0);
    await world.pass(10_001);
    void world.send("/b");
    void world.send("/b");
    await world.only();
  });

  test("five hundred HEAD requests are all served", async () => {
    const world = new ShardWorld();
    const all = Array.from({ length: 500 }, () => world.send("/a", {}, {}, "HEAD"));
    await world.settle();
    while (world.requests.length > 0) {
      for (const call of world.requests.splice(0)) call.respond(200, FRESH);
      await world.settle();
    }
    expect((await Promise.all(all)).every((response) => response.status === 200)).toBe(true);
  });

  test("a request with a cookie gets its own fill, whose response is not stored", async () => {
    const world = new ShardWorld();
    const personal = world.send("/a", { cookie: "theme=1" });
    const other = world.send("/a");
    await world.settle();
    expect(world.requests).toHaveLength(2);
    for (const call of world.requests.splice(0))
      call.respond(200, FRESH, call.request.headers.has("cookie") ? "mine" : "ours");
    expect(await textOf(await personal)).toBe("mine");
    expect(await textOf(await other)).toBe("ours");
    await world.settle();
    expect(await textOf(await world.send("/a"))).toBe("ours");
  });

  test("an origin's error is shared with all waiting requests, and not stored", async () => {
    const world = new ShardWorld();
    const all = [world.send("/a"), world.send("/a"), world.send("/a")];
    (await world.only()).respond(503, {}, "busy");
    for (const response of await Promise.all(all)) expect(await textOf(response)).toBe("busy");
    void world.send("/a");
    await world.only();
  });

  test("a request gives up at its own deadline, and the flight continues", async () => {
    const world = new ShardWorld();
    const hasty = world.send("/a", {}, { budgetMillis: 100 as never });
    const longWait = world.send("/a");
    const call = await world.only();
    await world.pass(101);
    expect((await hasty).status).toBe(504);
    call.respond(200, FRESH, "late");
    expect(await textOf(await longWait)).toBe("late");
  });

  test("a large body passes in little memory, at the rate of its reader", async () => {
    const world = new ShardWorld();
    const response = world.send("/big");
    const chunk = new Uint8Array(256 * 1024);
    const pipe = (await world.only()).stream(200, FRESH, 400 * chunk.byteLength);
    const { body } = await response;
    if (body.kind !== "stream") throw new Error("expected a stream");
    const reader = body.open();
    for (let index = 0; index < 400; index += 1) pipe.write(chunk);
    pipe.end();
    await world.settle();
    expect(pipe.reads).toBeLessThan(10);
    let total = 0;
    for (let part = await reader.read(); part !== undefined; part = await reader.read()) total += part.byteLength;
    expect(total).toBe(400 * chunk.byteLength);
    await world.settle();
    expect(world.entries.held.items).toBe(0);
  });
});

describe("purges", () => {
  test("a fill that began before a purge is never served after it", async () => {
    const world = new ShardWorld();
    const request = world.send("/a");
    const before = await world.only();
    pushPurge(world, URL_A);
    before.respond(200, FRESH, "old");
    (await world.only()).respond(200, FRESH, "new");
    expect(await textOf(await request)).toBe("new");
    await world.settle();
    expect(await textOf(await world.send("/a"))).toBe("new");
  });

  test("a tag that is known only from the response is checked at release", async () => {
    const world = new ShardWorld();
    const request = world.send("/a");
    const before = await world.only();
    pushPurge(world, { kind: "tag", tag: "shoes" });
    before.respond(200, { ...FRESH, "cache-tag": "shoes" }, "old");
    (await world.only()).respond(200, { ...FRESH, "cache-tag": "shoes" }, "new");
    expect(await textOf(await request)).toBe("new");
  });

  test("three hundred unrelated purges do not split a flight", async () => {
    const world = new ShardWorld();
    const all = [];
    for (let index = 0; index < 300; index += 1) {
      all.push(world.send("/a"));
      pushPurge(world, { kind: "url", url: `http://site.test/other/${index}` });
      await world.settle();
    }
    (await world.only()).respond(200, FRESH, "one");
    for (const response of await Promise.all(all)) expect(await textOf(response)).toBe("one");
  });

  test("a request after a matching purge does not join the flight from before it", async () => {
    const world = new ShardWorld();
    const early = world.send("/a");
    const first = await world.only();
    pushPurge(world, URL_A);
    const late = world.send("/a");
    const second = await world.only();
    second.respond(200, FRESH, "new");
    first.respond(200, FRESH, "old");
    expect(await textOf(await late)).toBe("new");
    expect(await textOf(await early)).toBe("new");
  });

  test("a soft purge makes an entry stale and a hard one invalidates it, in either order", async () => {
    for (const order of [["soft", "hard"], ["hard", "soft"], ["soft"]] as const) {
      const world = new ShardWorld();
      await fetchWith(world, "/a", { ...FRESH, etag: '"1"' }, "old");
      await world.settle();
      for (const severity of order) world.purge(URL_A, severity);
      world.push();
      void world.send("/a");
      const { request } = await world.only();
      expect(request.headers.get("if-none-match")).toBe(order.length === 1 ? '"1"' : undefined);
    }
  });

  test.each(["before", "after"])("a request that comes %s an overtaken 304 shares one new fetch", async (when) => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=1", etag: '"1"' }, "old");
    await world.pass(400_000);
    const waiting = [world.send("/a")];
    const revalidation = await world.only();
    pushPurge(world, URL_A);
    const steps = [() => waiting.push(world.send("/a")), () => revalidation.respond(304, { etag: '"1"' })];
    for (const step of when === "before" ? steps : steps.toReversed()) {
      step();
      await world.settle();
    }
    (await world.only()).respond(200, FRESH, "new");
    expect(await Promise.all(waiting.map(async (response) => textOf(await response)))).toEqual(["new", "new"]);
  });

  test.each(["has ended", "is still under way"])(
    "a request joins the fetch after an overtaken 304, although a flight between two purges %s",
    async (state) => {
      const world = new ShardWorld();
      const headers = { "cache-control": "max-age=1, stale-while-revalidate=60", etag: '"1"' };
      await fetchWith(world, "/a", headers, "old");
      await world.pass(2_000);
      await world.send("/a");
      const slow = await world.only();
      pushPurge(world, URL_A, "soft");
      await world.send("/a");
      const between = await world.only();
      if (state === "has ended") between.respond(304, headers);
      await world.settle();
      pushPurge(world, URL_A);
      slow.respond(304, headers);
      const repetition = await world.only();

      const late = world.send("/a");
      if (state !== "has ended") between.respond(304, headers);
      await world.settle();
      expect(world.requests).toHaveLength(0);
      repetition.respond(200, FRESH, "new");
      expect(await textOf(await late)).toBe("new");
    },
  );

  test("a 304 does not revive a body that a purge has invalidated in the meantime", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=1", etag: '"1"' }, "old");
    await world.pass(400_000);
    const second = world.send("/a");
    const revalidation = await world.only();
    expect(revalidation.request.headers.get("if-none-match")).toBe('"1"');
    pushPurge(world, URL_A);
    revalidation.respond(304, { etag: '"1"' });
    const refetch = await world.only();
    expect(refetch.request.headers.has("if-none-match")).toBe(false);
    refetch.respond(200, FRESH, "new");
    // The first fetch has the vector from the beginning of the flight. The second one includes the purge, so its
    // response is released.
    await world.settle();
    for (const call of world.requests.splice(0)) call.respond(200, FRESH, "new");
    expect(await textOf(await second)).toBe("new");
  });

  test("a shield's response that a known purge invalidates is fetched again, with that purge in the request", async () => {
    const world = new ShardWorld();
    const vector = world.purge(URL_A);
    const request = world.send("/a");
    const first = await world.only();
    expect(first.request.vector).toEqual(vector);
    const meta = metaOf({ outcome: "hit", by: "shield" }, { seen: EMPTY_VECTOR });
    first.respond(200, FRESH, "old", { meta });
    (await world.only()).respond(200, FRESH, "new", { meta: { ...meta, seen: vector } });
    expect(await textOf(await request)).toBe("new");
  });

  test("a shield that knows fewer purges than its caller and cannot catch up reports that and serves nothing", async () => {
    const world = new ShardWorld();
    const response = await world.raw("/a", {}, { tier: "shield", vector: { "enam.other1": 3 } });
    expect(response).toEqual({ v: 1, vector: EMPTY_VECTOR });
    expect(world.requests).toHaveLength(0);
  });

  test("a client's demand for a purge that this region cannot get is refused, not served from an older purge state", async () => {
    const world = new ShardWorld();
    expect((await world.send("/a", {}, { vector: { "enam.other1": 3 } })).status).toBe(503);
  });

  test("a shard queries its hub only if a request needs newer purges, and never while it is idle", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=600" }, "x");
    expect(world.hubCalls).toBe(1);
    await world.send("/a");
    expect(world.hubCalls).toBe(1);
    await world.pass(60_000);
    expect(world.hubCalls).toBe(1);
    world.purge(URL_A);
    void world.send("/a");
    await world.only();
    expect(world.hubCalls).toBe(2);
  });

  test.each([
    ["serve", 200, "cut-off"],
    ["refuse", 503, "cut-off"],
  ] as const)("cut off from its hub, a route that says %s returns %i", async (whenCutOff, status, detail) => {
    const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", whenCutOff }] });
    await fetchWith(world, "/a", { "cache-control": "max-age=600" }, "x");
    await world.settle();
    world.hubReachable = false;
    await world.pass(5_000);
    const response = await world.send("/a");
    expect(response.status).toBe(status);
    expect(statusOf(response)).toContain(detail);
  });
});

describe("stale responses", () => {
  const SWR = { "cache-control": "max-age=1, stale-while-revalidate=600", etag: '"1"' };

  test("stale is served by the tier that serves clients, with one refresh for any number of requests", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", SWR, "old");
    await world.pass(5_000);
    const responses = await Promise.all(Array.from({ length: 20 }, () => world.send("/a")));
    for (const response of responses) expect(await textOf(response)).toBe("old");
    (await world.only()).respond(200, SWR, "new");
    await world.settle();
    expect(await textOf(await world.send("/a"))).toBe("new");
  });

  test("a shield never serves a stale response to a shard", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", SWR, "old");
    await world.pass(5_000);
    const response = world.send("/a", {}, { tier: "shield" });
    (await world.only()).respond(200, SWR, "new");
    expect(await textOf(await response)).toBe("new");
  });

  test("when the origin fails, a stale entry is served to clients and never to a shard", async () => {
    for (const [tier, status] of [
      ["shard", 200],
      ["shield", 502],
    ] as const) {
      const world = new ShardWorld();
      await fetchWith(world, "/a", { "cache-control": "max-age=1" }, "old");
      await world.pass(5_000);
      const response = world.send("/a", {}, { tier });
      (await world.only()).fail();
      expect((await response).status).toBe(status);
    }
  });

  test("a purged response is never served stale, even if the origin fails", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=1" }, "old");
    await world.pass(5_000);
    const response = world.send("/a");
    const revalidation = await world.only();
    pushPurge(world, URL_A);
    revalidation.fail();
    expect((await response).status).toBe(502);
  });
});

describe("what a stored response can serve", () => {
  async function stored() {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { ...FRESH, etag: '"1"' }, "0123456789");
    await world.settle();
    return world;
  }

  test("HEAD, conditions and ranges are served from it", async () => {
    const world = await stored();
    const head = await world.send("/a", {}, {}, "HEAD");
    expect([head.status, head.body.kind]).toEqual([200, "none"]);
    expect((await world.send("/a", { "if-none-match": '"1"' })).status).toBe(304);
    const part = await world.send("/a", { range: "bytes=2-4" });
    expect([part.status, part.headers.get("content-range"), await textOf(part)]).toEqual([206, "bytes 2-4/10", "234"]);
    expect((await world.send("/a", { range: "bytes=10-" })).status).toBe(416);
  });

  test("a range of an object that is still arriving is taken from the stream", async () => {
    const world = new ShardWorld();
    const request = world.send("/a", { range: "bytes=3-6" });
    const call = await world.only();
    // The shard requests one segment, which all requests for a part of the object can share.
    expect(call.request.headers.get("range")).toBe("bytes=0-1048575");
    const pipe = call.stream(200, { ...FRESH, etag: '"1"' }, 10);
    const response = await request;
    pipe.write("01234");
    pipe.write("56789");
    pipe.end();
    expect(response.status).toBe(206);
    expect(await textOf(response)).toBe("3456");
  });

  test("only-if-cached gets 504 instead of a fill", async () => {
    const world = new ShardWorld();
    expect((await world.send("/a", { "cache-control": "only-if-cached" })).status).toBe(504);
    expect(world.requests).toHaveLength(0);
  });

  test("an unsafe method invalidates stored responses, and current fills are not stored", async () => {
    const world = await stored();
    const post = world.send("/a", {}, {}, "POST");
    (await world.only()).respond(201, {}, "done");
    expect((await post).status).toBe(201);
    const filling = world.send("/a");
    const fill = await world.only();
    await fetchWith(world, "/a", {}, "done", { method: "POST" });
    fill.respond(200, FRESH, "from before the second POST");
    expect(statusOf(await filling)).toBe("meridian-shard;fwd=uri-miss;fwd-status=200;detail=invalidated");
    await world.settle();
    void world.send("/a");
    await world.only();
  });

  test("each variant is its own entry, selected by the headers in Vary", async () => {
    const world = new ShardWorld();
    for (const language of ["en", "de"]) {
      const first = world.send("/a", { "accept-language": language });
      // The first response varies by language, so the origin gets a second request with the client's language.
      if (language === "en") (await world.only()).respond(200, { ...FRESH, vary: "Accept-Language" }, "none");
      (await world.only()).respond(200, { ...FRESH, vary: "Accept-Language" }, language);
      await first;
      await world.settle();
    }
    expect(await textOf(await world.send("/a", { "accept-language": "de" }))).toBe("de");
    expect(await textOf(await world.send("/a", { "accept-language": "en" }))).toBe("en");
    expect(world.requests).toHaveLength(0);
  });
});
