// Copies at an edge, in front of a shard of production code and with a controlled clock. The simulator checks that no
// purge is complete while an edge still uses an older copy. This file is about what copies are good for.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { RECENT_SCOPES } from "../../../control-plane/purge/recent-purges.ts";
import { formatDot } from "../../../control-plane/purge/vector.ts";
import { COPY_READ_BYTES } from "../../../edge/copies/copied-body.ts";
import { EdgeLease } from "../../../edge/copies/edge-lease.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../../edge/limits.ts";
import type { LeaseGrant } from "../../../edge/tier/wire.ts";
import { EdgeWorld, FRESH } from "../../fixtures/edge-world.ts";

const LEASE = SHARD_LIMITS.sentValidMillis;

describe("a shard's hit", () => {
  test("is served by the edge from then on, which renews its lease each half second, and makes no other call", async () => {
    const world = new EdgeWorld();
    await world.copied();
    world.came = 0;
    for (let count = 0; count < 200; count += 1) {
      await world.pass(10);
      expect(await world.visit()).toBe("edge 200 old");
    }
    expect([world.came, world.renewals]).toEqual([0, 4]);
  });

  test.each([
    ["the route forbids copies", { edgeCache: "never" } as const],
    ["the route has residency, since an edge may be anywhere", { residency: ["weur" as const] }],
  ])("is not copied if %s", async (_why, route) => {
    const world = new EdgeWorld(route);
    await world.copied();
    expect(await world.visit()).toBe("shard 200 old");
    expect([world.renewals, world.dataCentre.reads, world.dataCentre.writes]).toEqual([0, 0, 0]);
  });

  test("is requested again after a change of the configuration's version, which may have other rules", async () => {
    const world = new EdgeWorld();
    await world.copied();
    await world.useVersion("weur.aaaa.1");
    await world.leased();
    expect(await world.visit()).toBe("shard 200 old");
  });

  test("is not copied if its body failed, and the client gets the response of the origin", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    world.breaksOff = true;
    expect(await world.visit()).toBe("origin 200 referred");
    world.breaksOff = false;
    expect(await world.visit()).toBe("shard 200 old");
  });

  test("whose body takes longer than its lease is confirmed, and not sent again", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    [world.bodyMillis, world.sentBytes] = [LEASE + 1, 0];
    expect([await world.visit(), world.sentBytes]).toEqual(["shard 200 old", 3]);
  });

  test.each([
    ["edge", 0],
    ["edge", COPY_READ_BYTES + 1],
    ["shard", EDGE_LIMITS.copyBytes + 1],
  ])("comes from the %s next time if it has %i bytes", async (tier, length) => {
    const world = new EdgeWorld();
    await world.copied({}, "x".repeat(length));
    expect(await world.visit()).toBe(`${tier} 200 ${"x".repeat(length)}`.trim());
  });

  test("is not copied if the shard has no lease", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    world.leases = false;
    await world.pass(LIMITS.leaseMillis);
    for (let count = 0; count < 3; count += 1) expect(await world.visit()).toBe("shard 200 old");
  });
});

describe("a copy", () => {
  const PARTS = [
    ["all of it", {}, "GET", "200 old"],
    ["a part of it", { range: "bytes=1-2" }, "GET", "206 ld"],
    ["its head", {}, "HEAD", "200"],
    ["whether it has changed", { "if-none-match": '"1"' }, "GET", "304"],
  ] as const;

  test.each(PARTS)("serves a request for %s", async (_what, headers, method, expected) => {
    const world = new EdgeWorld();
    await world.copied({ etag: '"1"' });
    expect(await world.visit(headers, { method })).toBe(`edge ${expected}`);
  });

  test.each(PARTS)("without a lease is confirmed, not sent again, for %s", async (_what, headers, method, expected) => {
    const world = new EdgeWorld();
    await world.copied({ etag: '"1"' });
    await world.pass(LEASE);
    world.sentBytes = 0;
    expect(await world.visit(headers, { method })).toBe(`shard ${expected}`);
    expect(await world.visit()).toBe("edge 200 old");
    expect([world.sentBytes, world.dataCentre.writes]).toEqual([0, 1]);
  });

  test("is used under the lease that any other response has brought", async () => {
    const world = new EdgeWorld();
    await world.copied();
    await world.pass(60_000);
    await world.leased();
    expect(await world.visit()).toBe("edge 200 old");
  });

  test("serves only its variant", async () => {
    const world = new EdgeWorld();
    await world.copied({ vary: "accept-language" });
    expect(await world.fetched("neu", { vary: "accept-language" }, { "accept-language": "de" })).toBe("origin 200 neu");
    expect(await world.visit()).toBe("edge 200 old");
  });

  test("is used while the region is lost, until the lease expires", async () => {
    const world = new EdgeWorld();
    await world.copied();
    world.isLost = true;
    await world.pass(LEASE - 1);
    expect(await world.visit()).toBe("edge 200 old");
    await world.pass(1);
    expect(await world.visit()).toBe("origin 200 referred");
  });

  test("is not used by a clock that was set back to before the lease", async () => {
    const world = new EdgeWorld();
    await world.copied();
    world.isLost = true;
    world.now = epochMillis(world.now - 10_000);
    expect(await world.visit()).toBe("origin 200 referred");
  });

  test("does not serve a client again that has reloaded the page and got a newer one", async () => {
    const world = new EdgeWorld();
    world.dataCentre.ignoresDeletions = true;
    await world.copied();
    expect(await world.fetched("new", {}, { "cache-control": "no-cache" })).toBe("origin 200 new");
    expect(await world.visit()).toBe("shard 200 new");
  });

  test("is invalidated by a purge with the next lease, for which the shard's acknowledgement waits", async () => {
    const world = new EdgeWorld();
    await world.copied({ "cache-tag": "shoes" });
    world.purge({ kind: "tag", tag: "shoes" });
    world.push();
    expect(world.purgeState.appliesIn).toBe(LEASE);
    await world.pass(LEASE / 2);
    expect(await world.visit()).toBe("edge 200 old");
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("does not serve a client that demands a purge which the edge does not know", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const [[hub, counter] = ["", 0]] = Object.entries(world.purge({ kind: "everything" }));
    expect(await world.fetched("new", {}, { "meridian-min-purge": formatDot({ hub, counter }) })).toBe(
      "origin 200 new",
    );
  });
});

describe("a new isolate", () => {
  /** A page in the store, with purges of other tags since, and a new isolate with a lease. */
  async function afterPurges(count: number, last = "other"): Promise<EdgeWorld> {
    const world = new EdgeWorld();
    await world.copied({ "cache-tag": "shoes" });
    for (let index = 0; index < count; index += 1) {
      await world.pass(10);
      world.purge({ kind: "tag", tag: index === 0 ? last : `product-${index}` });
    }
    await world.pass(LIMITS.leaseMillis);
    world.newIsolate();
    await world.leased();
    world.sentBytes = 0;
    return world;
  }

  test("serves a copy from the store that is older than hundreds of purges", async () => {
    const world = await afterPurges(RECENT_SCOPES);
    const reply = await world.reply();
    expect(reply).toMatchObject({ response: { meta: { cacheStatus: [expect.stringMatching(/edge;hit.*=store$/)] } } });
  });

  test.each([1, RECENT_SCOPES + 1])("does not serve one that the first of %i has purged", async (count) => {
    const world = await afterPurges(count, "Shoes");
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("has one confirmed that is older than the purges in its lease, and gives the others the new stamp", async () => {
    const world = await afterPurges(RECENT_SCOPES + 1);
    expect([await world.visit(), world.sentBytes]).toEqual(["shard 200 old", 0]);
    world.newIsolate();
    await world.leased();
    expect(await world.visit()).toBe("edge 200 old");
  });

  test("finds each variant in the store", async () => {
    const world = new EdgeWorld({ variantHeaders: ["accept-language"] });
    const languages = ["de", "fr"].map((language) => ({ "accept-language": language }));
    for (const requestHeaders of languages) await world.copied({}, requestHeaders["accept-language"], requestHeaders);
    world.newIsolate();
    await world.leased();
    expect(await Promise.all(languages.map((requestHeaders) => world.visit(requestHeaders)))).toEqual([
      "edge 200 de",
      "edge 200 fr",
    ]);
  });

  test("does not wait for the store again for a URL that could not be copied", async () => {
    const world = new EdgeWorld();
    for (let count = 0; count < 3; count += 1) await world.leased();
    expect(world.dataCentre.reads).toBe(1);
  });
});

test.each([
  ["a cookie in its key", { key: { cookies: ["user"] } }, {}, { cookie: "user=ada" }],
  ["a credential in its key", { key: { headers: ["X-Api-Key"] } }, {}, { "x-api-key": "ada" }],
  [
    "a variant for a visitor's cookies",
    { storePersonal: "explicit" as const },
    { vary: "cookie" },
    { cookie: "user=ada" },
  ],
])("a response with %s stays out of the data centre's store", async (_what, route, headers, requestHeaders) => {
  const world = new EdgeWorld(route);
  world.upstream = (request) => {
    const pending = world.heldUpstream(request);
    world.requests.pop()?.respond(200, { "cache-control": `public, ${FRESH["cache-control"]}`, ...headers }, "ada's");
    return pending;
  };
  for (let count = 0; count < 2; count += 1) await world.visit(requestHeaders);
  expect(await world.visit(requestHeaders)).toBe("edge 200 ada's");
  expect(world.dataCentre.writes).toBe(0);
});

describe("the lease that a response brings while the hub is hearing the others", () => {
  async function afterPause(): Promise<EdgeWorld> {
    const world = new EdgeWorld({ whenCutOff: "serve" });
    await world.copied();
    await world.pass(50_000);
    world.hearing = { pending: { provisionalMillis: millis(LIMITS.leaseMillis) }, done: new Promise(() => undefined) };
    return world;
  }

  test("covers the rest of the page if the route serves while cut off", async () => {
    const world = await afterPause();
    expect([await world.visit(), await world.visit()]).toEqual(["shard 200 old", "edge 200 old"]);
  });

  test("covers no other route", async () => {
    const lease = new EdgeLease(() => epochMillis(1));
    const world = await afterPause();
    const { meta } = await world.send("/page", {}, { lease: lease.request() });
    lease.take(meta.lease as LeaseGrant, epochMillis(0));
    const routes = ["serve", "revalidate", "refuse"] as const;
    expect(routes.filter((whenCutOff) => lease.stateFor({ whenCutOff }))).toEqual(["serve"]);
  });
});
