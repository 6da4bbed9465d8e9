// One origin with many hosts, on a simulated clock: none closes or delays another, and no table grows with their number.

import { describe, expect, onTestFinished, test } from "vitest";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { OriginClient } from "../../origin/origin.ts";
import { get, setUp, start } from "./one-origin.ts";
import { originResponse, World } from "./world.ts";

const names = (count, prefix = "site") => Array.from({ length: count }, (_, index) => `${prefix}-${index}`);
const times = (count, host) => Array(count).fill(host);

/** An origin that responds at once with `statusOf(host)`, or never if that is undefined. */
function platform(statusOf) {
  const world = new World();
  const send = (request) => {
    const status = site.statusOf(request.clientHost);
    if (status === undefined) return world.ports.send(request);
    site.sent += 1;
    return {
      reply: Promise.resolve(originResponse(status, null).reply),
      upload: () => ({ kind: "none" }),
      cancel: () => undefined,
    };
  };
  const origin = originSchema.parse({ url: "http://shop.example", retryBudget: 0 });
  const client = new OriginClient("shop", origin, { ...world.ports, send });
  /** Requests a page of each host, and returns how many requests have reached the origin. */
  async function visit(hosts, more = {}) {
    const before = site.sent;
    for (const clientHost of hosts)
      await client.request({ ...get(`/${site.sent}`), wants: "page", clientHost, client: `of ${clientHost}`, ...more });
    return site.sent - before;
  }
  const site = { world, client, statusOf, visit, sent: 0 };
  return site;
}
const goneWith = (status) => (host) => (host.startsWith("gone") ? status : 200);

describe("a failing host", () => {
  test.each([520, 522, 525])("closes only itself with %i, and stays closed while others respond", async (status) => {
    const { visit, client } = platform(goneWith(status));
    expect(await visit(times(50, "gone"))).toBe(10);
    expect(await visit(names(20))).toBe(20);
    expect([await visit(["gone"]), client.state.breaker]).toEqual([0, "closed"]);
  });

  test.each([503, 525])("sends no other host to a backup with %i", async (status) => {
    const { visit, client } = platform(goneWith(status));
    expect(await client.isAlive({ headers: [], clientHost: "gone" })).toBe(false);
    await visit(times(20, "gone"));
    expect([client.readiness("gone"), client.readiness("well")]).toEqual(["resting", "ready"]);
  });

  test("that a scanner invents anew for each request closes no visitor's host", async () => {
    const { visit } = platform(goneWith(520));
    expect(await visit(names(200, "gone"), { client: "scanner" })).toBe(64);
    expect(await visit(["well"])).toBe(1);
  });

  test("closes no host that works, however many others fail with it", async () => {
    const { visit } = platform(goneWith(520));
    await visit(["well", ...names(200, "gone")]);
    expect(await visit(["well"])).toBe(1);
  });
});

test("twelve busy hosts that have lost their certificate close no other", async () => {
  const site = platform(() => 200);
  await site.visit([...names(12, "gone"), "well"]);
  site.statusOf = goneWith(526);
  for (let round = 0; round < 12; round++) await site.visit(names(12, "gone"));
  expect(await site.visit(["well", "new"])).toBe(2);
});

describe("an origin that is wholly down", () => {
  test("returns after one pause, also for a site with three names", async () => {
    const site = platform(() => 521);
    await site.visit(["apex", "static", ...times(20, "www")]);
    await site.world.advance(5_000);
    expect(await site.visit(times(2, "www"))).toBe(1);
    site.statusOf = () => 200;
    await site.world.advance(5_000);
    expect(await site.visit(times(5, "www"))).toBe(5);
  });

  test.each([
    [300, 300, 300],
    [64, 300, 0],
    [80, 40, 0],
  ])("gets %i requests for %i hosts, of which %i had worked", async (sent, hosts, worked) => {
    const site = platform(() => 200);
    await site.visit(names(worked));
    site.statusOf = () => 521;
    expect(await site.visit([...names(hosts), ...names(hosts)])).toBe(sent);
  });

  test("returns although a host that still fails always comes first", async () => {
    const site = platform(() => 521);
    await site.visit(names(100));
    site.statusOf = goneWith(525);
    for (const sent of [0, 100]) {
      await site.world.advance(5_000);
      await site.visit(["gone"]);
      expect(await site.visit(names(100))).toBe(sent);
    }
  });

  test("comes after its backup for all hosts once the checks of three have failed", async () => {
    const { client } = platform(() => 522);
    for (const clientHost of names(3)) {
      expect(client.readiness("other")).toBe("ready");
      await client.isAlive({ headers: [], clientHost });
    }
    expect(client.readiness("other")).toBe("due");
  });
});

describe("a slow host", () => {
  async function send({ world, client }, hosts, more = {}) {
    for (const [index, clientHost] of hosts.entries())
      await start(world, client, { ...get(`/${index}`), clientHost, ...more });
    return world.received.map(({ request }) => request.clientHost);
  }

  test("leaves some slots to other hosts, until it has been alone for a minute", async () => {
    const site = setUp({ maxConcurrent: 16, headerTimeoutSeconds: 90 });
    expect(await send(site, ["a", ...times(20, "slow"), "b"])).toEqual(["a", ...times(13, "slow"), "b"]);
    await site.world.advance(60_000);
    expect(await send(site, ["slow"])).toHaveLength(16);
  });

  test.each([
    [4_999, 4],
    [5_000, 3],
  ])("is one that needs five seconds: after a response in %i ms, it holds %i of four slots", async (took, running) => {
    const site = setUp({ maxConcurrent: 4, maxQueued: 20, headerTimeoutSeconds: 90 });
    await send(site, ["apex"]);
    site.world.at(0).respond(originResponse(200, null).reply);
    await send(site, times(10, "www"));
    await site.world.advance(took);
    await site.world.respond(1, originResponse(200, null).reply);
    expect(site.client.state.running).toBe(running);
  });

  test("does not wait behind invented hosts that make most of the load", async () => {
    const site = setUp({ maxConcurrent: 1, maxQueued: 100 });
    await send(site, [...times(20, "www"), ...names(30, "invented")]);
    await site.world.respond(0, originResponse(200, null).reply);
    expect(await send(site, [])).toEqual(["www", "www"]);
  });

  test("does not use up the share of other hosts' pages with the same path", async () => {
    expect(await send(setUp({ maxConcurrent: 16 }), [...times(20, "slow"), "a"], { path: "/" })).toContain("a");
  });

  test("waits behind another host's visitor however popular its pages are, but before its crawler", async () => {
    const site = setUp({ maxConcurrent: 1, maxQueued: 10 });
    await send(site, times(10, "slow"), { rank: 500 });
    await send(site, ["crawled"], { wants: "crawl" });
    await site.world.respond(0, originResponse(200, null).reply);
    await send(site, ["visited"]);
    await site.world.respond(1, originResponse(200, null).reply);
    expect(await send(site, [])).toEqual(["slow", "slow", "visited"]);
  });

  test("delays no other host's fill, however long its own queue is", async () => {
    const site = platform((host) => (host === "slow" ? undefined : 200));
    await site.visit(["a"]);
    await send(site, times(100, "slow"), { path: "/", wants: "page", rank: 500 });
    expect(site.client.state.waiting).toBeGreaterThan(0);
    const started = await start(site.world, site.client, { ...get(), wants: "page", clientHost: "b" });
    expect(started.outcome).toMatchObject({ status: 200 });
  });
});

/** Watches all maps and sets until the test ends. Returns a function that gives the most entries that one of them has. */
function watchTables() {
  const large = [];
  for (const [prototype, method] of [
    [Map.prototype, "set"],
    [Set.prototype, "add"],
  ]) {
    const original = prototype[method];
    prototype[method] = function (key, value) {
      if (this.size === 100 && !large.includes(this)) large.push(this);
      return original.call(this, key, value);
    };
    onTestFinished(() => {
      prototype[method] = original;
    });
  }
  return () => Math.max(...large.map(({ size }) => size));
}

test.each([5_000, 50_000])("with %i hosts that work or fail, no table has more rows than its limit", async (count) => {
  const { world, visit } = platform(goneWith(520));
  const maxRows = watchTables();
  for (const host of [...names(count / 2), ...names(count / 2, "gone")]) {
    world.now += 1_000;
    await visit([host]);
  }
  expect(maxRows()).toBe(ORIGIN_LIMITS.hosts);
});
