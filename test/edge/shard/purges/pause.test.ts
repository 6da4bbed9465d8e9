// A shard's first requests after a pause, while its hub is still hearing the other hubs.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../../../edge/limits.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith } from "../steps.ts";

const PROVISIONAL = { provisionalMillis: millis(LIMITS.leaseMillis) };
type WhenCutOff = "serve" | "revalidate" | "refuse";

/** A shard with a stored page. Its hub responds with `pending` until `heard` is called. */
async function paused(whenCutOff: WhenCutOff, pending: object, cacheControl = "max-age=600") {
  const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", whenCutOff }] });
  await fetchWith(world, "/page", { "cache-control": cacheControl, etag: '"1"' }, "old");
  await world.pass(50_000);
  const { promise, resolve } = Promise.withResolvers<void>();
  world.hearing = { pending, done: promise };
  const heard = (): void => {
    world.hearing = undefined;
    resolve();
  };
  return { world, heard };
}

async function hasResponded(world: ShardWorld, response: Promise<unknown>): Promise<boolean> {
  return Promise.race([response.then(() => true), world.settle().then(() => false)]);
}

describe("under a provisional lease", () => {
  test("a route that serves while cut off returns an ordinary hit, which expires on its way like any other", async () => {
    const { world } = await paused("serve", PROVISIONAL);
    const response = await world.send("/page");
    expect(statusOf(response)).toContain("hit");
    expect(statusOf(response)).not.toContain("detail");
    expect(response.meta.validFor).toBe(SHARD_LIMITS.sentValidMillis);
  });

  test("a burst costs two questions, and the second brings a real lease", async () => {
    const { world, heard } = await paused("serve", PROVISIONAL);
    const before = world.hubCalls;
    for (let count = 0; count < 5; count++) await world.send("/page");
    heard();
    await world.settle();
    expect(world.hubCalls - before).toBe(2);
    expect(world.purgeState.leaseLeft).toBe(LIMITS.leaseMillis);
  });
});

describe.each([
  ["serve", {}],
  ["revalidate", PROVISIONAL],
  ["refuse", PROVISIONAL],
] as const)("a route with %s whose hub returns %j", (whenCutOff, pending) => {
  test("waits for the lease before a hit", async () => {
    const { world, heard } = await paused(whenCutOff, pending);
    const response = world.send("/page");
    expect(await hasResponded(world, response)).toBe(false);
    heard();
    expect(statusOf(await response)).toMatch(/hit;ttl=\d+$/);
  });

  test("applies a purge that comes with the lease", async () => {
    const { world, heard } = await paused(whenCutOff, pending);
    const response = world.send("/page");
    await world.settle();
    world.purge({ kind: "everything" });
    heard();
    (await world.only()).respond(200, { "cache-control": "max-age=600" }, "new");
    expect(await textOf(await response)).toBe("new");
  });
});

describe("while the lease is pending", () => {
  test.each(["/page", "/other"])("the fill of %s begins, and its response waits for the lease", async (path) => {
    const { world, heard } = await paused("revalidate", {}, "max-age=1");
    const response = world.send(path);
    (await world.only()).respond(200, { "cache-control": "max-age=600" }, "new");
    expect(await hasResponded(world, response)).toBe(false);
    heard();
    expect(statusOf(await response)).not.toContain("cut-off");
    expect(await textOf(await response)).toBe("new");
  });

  test("a fill is repeated if the lease brings a purge that it did not know", async () => {
    const { world, heard } = await paused("serve", {});
    const response = world.send("/other");
    (await world.only()).respond(200, { "cache-control": "max-age=600" }, "old");
    await world.settle();
    world.purge({ kind: "everything" });
    heard();
    (await world.only()).respond(200, { "cache-control": "max-age=600" }, "new");
    expect(await textOf(await response)).toBe("new");
  });

  test("a stale response waits too, even if its client has no time for a fill", async () => {
    const { world, heard } = await paused("serve", {}, "max-age=1, stale-if-error=600");
    const response = world.send("/page", {}, { budgetMillis: millis(0) });
    expect(await hasResponded(world, response)).toBe(false);
    heard();
    expect(await textOf(await response)).toBe("old");
  });

  test("a route that refuses does not contact the origin", async () => {
    const { world, heard } = await paused("refuse", {});
    const response = world.send("/other");
    await world.settle();
    world.leases = false;
    heard();
    expect((await response).status).toBe(503);
    expect(world.requests).toEqual([]);
  });
});
