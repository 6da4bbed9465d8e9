// Isolates of one data centre that share a long lease, in front of a shard of production code.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { EdgeWorld, PAGE } from "../../fixtures/edge-world.ts";

const LOST = "origin 200 referred";
const OLD = "edge 200 old";
const NEW = "origin 200 new";

/** A data centre in which an isolate, whose clock is `ahead`, has just stored a copy and a lease. */
async function shared({ requested = 30, permitted = 35, ahead = 0, headers = {} } = {}) {
  const world = new EdgeWorld({ edgeLeaseSeconds: requested });
  world.longLease = millis(permitted * 1_000);
  const first = world.newIsolate(ahead);
  await world.copied(headers);
  return { world, first };
}

const leaseIn = (world: EdgeWorld) => [...world.dataCentre.records].find(([name]) => name.startsWith("lease\n"));

test.each([
  { requested: 30, permitted: 35, ahead: 0, used: 30 },
  { requested: 60, permitted: 60, ahead: 0, used: 55 },
  { requested: 30, permitted: 10, ahead: 0, used: 5 },
  { requested: 60, permitted: 60, ahead: 5_000, used: 60 },
  { requested: 30, permitted: 35, ahead: -5_000, used: 25 },
])(
  "new isolates serve copies for $used s of $requested, if $permitted are permitted and the first one is $ahead ms ahead",
  async ({ used, ...given }) => {
    const { world } = await shared(given);
    world.isLost = true;
    await world.pass(used * 1_000 - 1);
    world.newIsolate();
    expect(await world.visit()).toBe(OLD);
    await world.pass(1);
    expect(await world.visit()).toBe(LOST);
    world.newIsolate();
    expect(await world.visit()).toBe(LOST);
  },
);

test("a lease is void that a clock from beyond the assumed difference has dated", async () => {
  const { world } = await shared({ ahead: 5_001 });
  world.isLost = true;
  world.newIsolate();
  expect(await world.visit()).toBe(LOST);
});

test("a route with the default lease reads none from the store, although its requests renew it", async () => {
  const { world } = await shared({ requested: 1 });
  expect(leaseIn(world)).toBeDefined();
  world.newIsolate();
  world.dataCentre.reads = 0;
  expect(await world.visit()).toBe("shard 200 old");
  expect(world.dataCentre.reads).toBe(1);
});

test("a hit under an old lease renews it for the whole data centre, and the next isolate need not", async () => {
  const { world } = await shared();
  world.came = 0;
  for (const pause of [20_000, 20_000, 500]) {
    await world.pass(pause);
    world.newIsolate();
    expect(await world.visit()).toBe(OLD);
  }
  expect([world.came, world.renewals]).toEqual([0, 2]);
});

test("an isolate with an old lease learns of a change from another one's exchange, before it responds", async () => {
  const { world, first } = await shared();
  await world.change();
  await world.pass(1_000);
  world.newIsolate();
  await world.leased();
  world.useIsolate(first);
  expect(await world.fetched()).toBe(NEW);
});

test("a resurrected lease does not revive a copy for an isolate that knows of its change", async () => {
  const { world, first } = await shared();
  const [name, record] = leaseIn(world);
  await world.change();
  await world.leased();
  await world.pass(1_000);
  world.dataCentre.records.set(name, record);
  world.useIsolate(first);
  expect(await world.fetched()).toBe(NEW);
});

test("a busy isolate reads and writes the lease once a second", async () => {
  const { world } = await shared();
  Object.assign(world.dataCentre, { reads: 0, writes: 0 });
  for (let count = 0; count < 100; count += 1) {
    await world.pass(100);
    expect(await world.visit()).toBe(OLD);
  }
  expect(world.dataCentre).toMatchObject({ reads: 10, writes: 10 });
});

describe("after a POST through one isolate", () => {
  /** The region numbers the change. It does not renew the lease, so only its withdrawal can help. */
  async function post(world: EdgeWorld, url = PAGE): Promise<void> {
    const sendReport = async () => {
      await world.change({ urls: [url] });
      return { v: 1 } as const;
    };
    await world.visit({}, { method: "POST", url, invocation: { sendReport, renewLease: async () => undefined } });
  }

  test("a new isolate does not serve the stored copy", async () => {
    const { world } = await shared();
    await post(world);
    world.newIsolate();
    expect(await world.fetched()).toBe(NEW);
  });

  test("an isolate whose own lease has expired does not serve a copy from its memory", async () => {
    const { world, first } = await shared();
    await world.pass(31_000);
    world.newIsolate();
    await world.leased();
    await post(world);
    world.useIsolate(first);
    expect(await world.fetched()).toBe(NEW);
  });

  test("the data centre has a lease again for its other pages", async () => {
    const { world } = await shared();
    await world.visit({}, { method: "POST", url: "http://site.test/other" });
    world.isLost = true;
    world.newIsolate();
    expect(await world.visit()).toBe(OLD);
  });

  test("that isolate takes no lease that may be from before its change of a group", async () => {
    const { world } = await shared({ ahead: 4_000, headers: { "cache-groups": '"news"' } });
    world.newIsolate();
    const change = { urls: [], groups: ["news"] };
    await world.change(change);
    await world.pass(1_000);
    await world.forgetCopies(change);
    expect(await world.fetched()).toBe(NEW);
  });
});
