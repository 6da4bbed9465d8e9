// After a purge of everything, the most requested pages return first: the shard counts requests, and the limiter in
// front of the origin orders its queue by them. Shard and limiter are production code. The origin responds under the
// test's control, one request at a time.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { Upstream } from "../../../edge/tier/tier.ts";
import { clientToCharge, rankOf, wantedBy } from "../../../edge/upstream/demand.ts";
import { Slots } from "../../../origin/admission/slots.ts";
import { fetchHeaders, navigationHeaders, subresourceHeaders } from "../../fixtures/browser-headers.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";
import { UNMARKED_CRAWLERS } from "../../fixtures/user-agents.ts";
import { fetchWith, pushPurge } from "../shard/steps.ts";

const FRESH = { "cache-control": "max-age=600, stale-while-revalidate=60" };

/** A shard directly in front of an origin that takes one request at a time. */
function worldBeforeLimiter(): ShardWorld {
  const world = new ShardWorld();
  const slots = new Slots(
    { maxConcurrent: 1, maxQueued: 100, queueTimeout: millis(60_000) },
    { now: () => world.now, after: (delay, act) => world.after(delay, act), count: () => undefined },
  );
  const limited: Upstream = async (request) => {
    const admission = await slots.take(undefined, rankOf(request));
    if (admission.kind !== "admitted") throw new Error(admission.kind);
    const result = await world.heldUpstream(request);
    admission.leave();
    return result;
  };
  world.upstream = limited;
  return world;
}

/** Responds to all origin requests, one after the other, and returns their order. */
async function respondToAll(world: ShardWorld): Promise<string[]> {
  const order: string[] = [];
  for (await world.settle(); world.requests.length > 0; await world.settle()) {
    const call = await world.only();
    order.push(new URL(call.request.context.url).pathname);
    call.respond(200, FRESH, "page");
  }
  return order;
}

describe("after a purge of everything", () => {
  test("the origin gets one request at a time, the most used first, and every fourth time the longest waiting", async () => {
    const world = worldBeforeLimiter();
    const pages = ["/a", "/b", "/c", "/d", "/e", "/f"];
    const visits = [1, 2, 30, 4, 50, 6];
    for (const [index, page] of pages.entries()) {
      for (let count = 0; count < (visits[index] ?? 0); count += 1) {
        const visit = world.send(page);
        await respondToAll(world);
        await visit;
      }
    }
    pushPurge(world, { kind: "everything" });
    const visited = Promise.all(["/blocks", ...pages].map((page) => world.send(page)));
    expect(await respondToAll(world)).toEqual(["/blocks", "/e", "/c", "/f", "/a", "/d", "/b"]);
    expect((await visited).map(({ status }) => status)).toEqual([200, 200, 200, 200, 200, 200, 200]);
  });

  test("objects that are fetched again keep their popularity, which fades with every purge", async () => {
    const world = new ShardWorld();
    const uses: (number | undefined)[] = [];
    for (let round = 0; round < 4; round += 1) {
      const visit = world.send("/page");
      const call = await world.only();
      uses.push(call.request.context.demand?.uses);
      call.respond(200, FRESH, "page");
      await visit;
      for (let count = 0; round === 0 && count < 8; count += 1) await world.send("/page");
      pushPurge(world, { kind: "everything" });
    }
    expect(uses).toEqual([0, 8, 4, 2]);
  });

  test("a shield adds its own use count to that of the shard", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/page", FRESH, "page", { context: { tier: "shield" } });
    for (let count = 0; count < 3; count += 1) await world.send("/page", {}, { tier: "shield" });
    pushPurge(world, { kind: "everything" });
    void world.send("/page", {}, { tier: "shield", demand: { uses: 40, waits: true } });
    expect((await world.only()).request.context.demand).toEqual({ uses: 43, waits: true });
  });
});

test("after a soft purge the background refresh ranks below requests that a client waits for", async () => {
  const world = worldBeforeLimiter();
  const first = world.send("/page");
  await respondToAll(world);
  await first;
  pushPurge(world, { kind: "everything" }, "soft");
  const visits = Promise.all([world.send("/blocks"), world.send("/page"), world.send("/new")]);
  expect(await respondToAll(world)).toEqual(["/blocks", "/new", "/page"]);
  expect((await visits).map(({ meta }) => meta.answered.outcome)).toEqual(["miss", "stale", "miss"]);
});

test("more use means a higher rank, also among background refreshes", () => {
  const ranks = [
    { uses: 0, waits: false },
    { uses: 9, waits: false },
    undefined,
    { uses: 1, waits: true },
    { uses: 9, waits: true },
  ].map((demand) => rankOf({ headers: new HeadersList(), context: { url: "https://shop.example/tea", demand } }));
  expect(ranks).toEqual([...ranks].sort((one, other) => one - other));
  expect(new Set(ranks).size).toBe(5);
});

test.each([
  ["203.0.113.7", undefined, "203.0.113.7"],
  ["2001:db8:1:2:3::4", undefined, "2001:db8:1:2::/64"],
  ["203.0.113.7", { uses: 3, waits: true }, "203.0.113.7"],
  ["203.0.113.7", { uses: 3, waits: false }, undefined],
  ["127.0.0.1", undefined, undefined],
  ["127.8.9.1", undefined, undefined],
  ["::1", undefined, undefined],
  [undefined, undefined, undefined],
])("a fill for %s that is wanted by %j takes slots of %s", (address, demand, expected) => {
  const client = { scheme: "https", host: "site.test", ...(address && { address }) } as const;
  expect(clientToCharge({ client, ...(demand && { demand }) })).toBe(expected);
});

test.each([
  ["a navigation", "page", "/tea", navigationHeaders(1), undefined],
  ["the fill of a page", "page", "/tea", {}, "text/html"],
  ["a crawler's request", "crawl", "/tea", { "user-agent": "ExampleBot/1.0" }, undefined],
  ["a crawler in a browser", "crawl", "/tea", { ...navigationHeaders(1), "user-agent": "a crawler" }, undefined],
  ["GoogleOther's request", "crawl", "/tea", { "user-agent": UNMARKED_CRAWLERS.google }, undefined],
  ["GoogleOther's request as a phone", "crawl", "/tea", { "user-agent": UNMARKED_CRAWLERS.googleForPhones }, undefined],
  ["the request of Meta's crawler", "crawl", "/tea", { "user-agent": UNMARKED_CRAWLERS.meta }, undefined],
  ["a crawler's look at its rules", "file", "/robots.txt", { "user-agent": "ExampleBot/1.0" }, undefined],
  ["an app's call", "data", "/tea", { accept: "*/*", "user-agent": "okhttp/4.12.0" }, undefined],
  ["a download", "file", "/tea.pdf", navigationHeaders(1), undefined],
  ["an image", "file", "/picture", subresourceHeaders("image"), undefined],
  ["a script's call", "data", "/poll", fetchHeaders(), undefined],
  ["the fill of an API's response", "data", "/api", {}, "application/json"],
])("at the limiter, %s is of the kind %s", (_, wanted, path, headers, type) => {
  const context = { url: `https://shop.example${path}`, fill: type && { like: { type } } };
  expect(wantedBy({ headers: HeadersList.from(Object.entries(headers)), context })).toBe(wanted);
});
