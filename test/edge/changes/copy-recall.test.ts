// Changes by unsafe methods and reloads, and the copies that edges have of what they change.

import { describe, expect, test } from "vitest";
import { LISTED_CHANGES } from "../../../control-plane/purge/changes.ts";
import { dataOfPage } from "../../../control-plane/purge/page-data.ts";
import { NAMED_RECALLS } from "../../../edge/changes/copy-list.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { EdgeWorld, FRESH } from "../../fixtures/edge-world.ts";

const LEASE = SHARD_LIMITS.sentValidMillis;
const OTHER = { urls: ["http://site.test/other"] };

async function withCopy(headers: Record<string, string> = {}): Promise<EdgeWorld> {
  const world = new EdgeWorld();
  world.dataCentre.ignoresDeletions = true;
  await world.copied(headers);
  return world;
}

/** A new isolate, which has a lease and finds the page in the store. */
async function elsewhere(world: EdgeWorld): Promise<void> {
  await world.pass(LEASE);
  world.newIsolate();
  await world.leased();
}

describe("a reload in another data centre", () => {
  async function reloaded(status: number, headers: Record<string, string>): Promise<EdgeWorld> {
    const world = await withCopy({ etag: '"1"' });
    const reloading = world.visit({ "cache-control": "no-cache" });
    (await world.only()).respond(status, headers, status === 304 ? undefined : "new");
    await reloading;
    world.recall.resume();
    await elsewhere(world);
    return world;
  }

  test("that brings another version recalls the copies of the earlier one", async () => {
    const world = await reloaded(200, { ...FRESH, etag: '"2"' });
    expect(await world.visit()).toBe("shard 200 new");
  });

  test("that finds the page gone recalls them too", async () => {
    const world = await reloaded(404, { "cache-control": "no-store" });
    expect(world.recalls).toBe(1);
  });

  test.each([
    ["is confirmed", 304, { etag: '"1"' }],
    ["brings the same version", 200, { ...FRESH, etag: 'W/"1"' }],
    ["fails", 500, {}],
  ])("that %s leaves them", async (_what, status, headers) => {
    const world = await reloaded(status, headers);
    expect([await world.visit(), world.recalls]).toEqual(["edge 200 old", 0]);
  });
});

describe("a change by an unsafe method", () => {
  test("through the same isolate takes effect there at once", async () => {
    const world = await withCopy();
    await world.visit({}, { method: "POST" });
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test.each([
    ["its URL", {}],
    ["its group", { urls: [], groups: ["Shoes"] }],
  ])("of %s waits for the leases from before, and reaches a copy in the store", async (_what, change) => {
    const world = await withCopy({ "cache-groups": '"Shoes"' });
    expect(await world.change(change)).toMatchObject({ leasedFor: LEASE });
    await elsewhere(world);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("of a resource without copies waits for nothing, and leaves the hub and the copies alone", async () => {
    const world = await withCopy();
    expect(await world.change(OTHER)).toMatchObject({ leasedFor: 0 });
    await elsewhere(world);
    expect([await world.visit(), world.recalls]).toEqual(["edge 200 old", 0]);
  });

  test("waits with an earlier one for the same copies, and not after they are gone", async () => {
    const world = await withCopy();
    await world.change();
    await world.pass(400);
    expect(await world.change()).toMatchObject({ leasedFor: LEASE - 400 });
    await world.pass(LEASE);
    await world.copied();
    expect(await world.visit()).toBe("shard 200 old");
    expect(await world.change()).toMatchObject({ leasedFor: 0 });
  });

  test("keeps its resource from being copied for a minute only", async () => {
    const world = await withCopy();
    await world.change();
    await world.pass(SHARD_LIMITS.changedUncopiedMillis);
    await world.copied({}, "new");
    expect(await world.visit()).toBe("edge 200 new");
  });

  test("is not undone by a response that was sent before it", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    const { promise, resolve } = Promise.withResolvers<void>();
    world.slow = promise;
    const late = world.visit();
    await world.settle();
    world.slow = undefined;
    await world.change();
    await world.leased();
    resolve();
    expect(await late).toBe("shard 200 old");
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("that is no longer listed still reaches a copy", async () => {
    const world = await withCopy();
    await world.change();
    const { count, ...rest } = world.changes;
    world.changes = {
      ...rest,
      count: count + LISTED_CHANGES,
      scopes: Array(LISTED_CHANGES).fill(7),
    };
    await world.pass(LEASE);
    await elsewhere(world);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("recalls only what it names, and that once, if another isolate may have granted copies", async () => {
    const world = await withCopy();
    world.copyList.assumeCopies();
    expect(await world.change(OTHER)).not.toMatchObject({ leasedFor: 0 });
    await elsewhere(world);
    expect(await world.visit()).toBe("edge 200 old");
    expect(await world.change(OTHER)).toMatchObject({ leasedFor: 0 });
    expect(await world.change()).not.toMatchObject({ leasedFor: 0 });
    await elsewhere(world);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("leaves other copies in use after five forms", async () => {
    const world = await withCopy();
    world.copyList.assumeCopies();
    for (const page of ["/a", "/b", "/c", "/d", "/e"]) {
      await world.change({ urls: [page, ...dataOfPage(page)].map((path) => `http://site.test${path}`) });
    }
    await elsewhere(world);
    expect(await world.visit()).toBe("edge 200 old");
  });

  test("has all copies confirmed, once, after many such changes", async () => {
    const world = await withCopy();
    world.copyList.assumeCopies();
    for (let index = 0; index <= NAMED_RECALLS; index += 1) {
      expect(await world.change({ urls: [`http://site.test/form/${index}`] })).not.toMatchObject({ leasedFor: 0 });
    }
    await elsewhere(world);
    expect(await world.visit()).toBe("shard 200 old");
    expect(await world.change(OTHER)).toMatchObject({ leasedFor: 0 });
    expect(await world.change()).not.toMatchObject({ leasedFor: 0 });
  });

  test("fails without the hub, and its copies are recalled when the hub is back", async () => {
    const world = await withCopy();
    world.hubReachable = false;
    await expect(world.change()).rejects.toThrow("hub");
    world.hubReachable = true;
    world.recall.resume();
    await world.settle();
    await elsewhere(world);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("shares its message to the hub with all that arrive while another is under way", async () => {
    const world = await withCopy();
    const { promise, resolve } = Promise.withResolvers<void>();
    world.hubGate = promise;
    const changes = [world.change()];
    await world.settle();
    for (let count = 0; count < 100; count += 1) changes.push(world.change());
    resolve();
    await Promise.all(changes);
    expect(world.recalls).toBe(2);
  });
});
