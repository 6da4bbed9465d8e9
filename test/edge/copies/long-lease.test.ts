// A route with `edgeLeaseSeconds`, at an edge in front of a shard of production code, with a controlled clock.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { EdgeWorld } from "../../fixtures/edge-world.ts";

const LOST = "origin 200 referred";

/** An edge with a copy, of a route that requests `requested` seconds, in a region whose hub permits `permitted`. */
async function copied(requested: number, permitted: number | undefined, headers = {}): Promise<EdgeWorld> {
  const world = new EdgeWorld({ edgeLeaseSeconds: requested });
  world.longLease = permitted === undefined ? undefined : millis(permitted * 1_000);
  await world.copied(headers);
  return world;
}

test.each([
  [30, 30, 30],
  [10, 30, 10],
  [30, 10, 10],
  [1, 30, 1],
  [30, undefined, 1],
])(
  "a route that requests %i s, of %s permitted, is served for %i s without a shard",
  async (requested, permitted, used) => {
    const world = await copied(requested, permitted);
    world.isLost = true;
    await world.pass(used * 1_000 - 1);
    expect(await world.visit()).toBe("edge 200 old");
    await world.pass(1);
    expect(await world.visit()).toBe(LOST);
  },
);

test("a hit renews a long lease that is a second old", async () => {
  const world = await copied(10, 30);
  world.came = 0;
  for (let count = 0; count < 200; count += 1) {
    await world.pass(100);
    expect(await world.visit()).toBe("edge 200 old");
  }
  expect([world.came, world.renewals]).toEqual([0, 20]);
});

test("a renewal that failed is repeated before the long lease expires", async () => {
  const world = await copied(10, 10);
  world.isLost = true;
  await world.pass(6_000);
  await world.visit();
  world.isLost = false;
  for (const pause of [1_000, 4_000]) {
    await world.pass(pause);
    expect(await world.visit()).toBe("edge 200 old");
  }
});

test("a shard grants none once its lease with the permit has expired", async () => {
  const world = await copied(30, 30);
  world.longLease = undefined;
  await world.pass(LIMITS.leaseMillis);
  await world.leased();
  world.isLost = true;
  await world.pass(30_000 - LIMITS.leaseMillis - 1);
  expect(await world.visit()).toBe("edge 200 old");
  await world.pass(1);
  expect(await world.visit()).toBe(LOST);
});

test("a long lease is void by a clock that was set back to before it", async () => {
  const world = await copied(30, 30);
  world.isLost = true;
  world.now = epochMillis(world.now - 10_000);
  expect(await world.visit()).toBe(LOST);
});

test("an unsafe request elsewhere does not wait for a long lease, and the next lease brings its change", async () => {
  const world = await copied(30, 30);
  expect((await world.change()).leasedFor).toBeLessThanOrEqual(SHARD_LIMITS.sentValidMillis);
  await world.pass(2_000);
  expect(await world.visit()).toBe("edge 200 old");
  await world.leased();
  expect(await world.fetched()).toBe("origin 200 new");
});

test.each([
  ["its URL", { urls: ["http://site.test/page"], groups: [] }],
  ["its group", { urls: ["http://site.test/other"], groups: ["news"] }],
])("the isolate that has changed %s does not use the copy under a long lease", async (_what, change) => {
  const world = await copied(30, 30, { "cache-groups": '"news"' });
  await world.change(change);
  await world.pass(SHARD_LIMITS.sentValidMillis);
  await world.forgetCopies(change);
  expect(await world.fetched()).toBe("origin 200 new");
});

test("a long lease that was on its way during a change of a group is void", async () => {
  const world = await copied(30, 30, { "cache-groups": '"news"' });
  const { promise, resolve } = Promise.withResolvers<void>();
  await world.pass(SHARD_LIMITS.sentValidMillis);
  world.slow = promise;
  const visit = world.reply({}, { url: "http://site.test/document" });
  (await world.only()).respond(200, { "cache-control": "no-store" }, "document");
  await world.settle();
  const change = { urls: [], groups: ["news"] };
  await world.change(change);
  await world.pass(SHARD_LIMITS.sentValidMillis);
  await world.forgetCopies(change);
  resolve();
  await visit;
  expect(await world.fetched()).toBe("origin 200 new");
});
