// Purges sent to shards, when a purge counts as applied, and receipts from any hub.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { LEASES_EXPIRE_AFTER, unreachedExpireAfter } from "../../../../control-plane/hub/leases/lease-times.ts";
import { HUB_LIMITS } from "../../../../control-plane/hub/limits.ts";
import { parseCursor } from "../../../../control-plane/hub/receipts/purge-list.ts";
import { AWAIT_LATE_MILLIS, AWAIT_SLICE_MILLIS } from "../../../../control-plane/hub/receipts/receipts.ts";
import { PurgeSet } from "../../../../control-plane/purge/purge-set.ts";
import { dotOf, met, readReceipt, receiptOf, refusalOf, shard, THREE } from "../hub-world.ts";
import { SETTLING } from "../network.ts";

describe("a shard", () => {
  test("that refers to an event unknown to its hub gets it from the hub that has it", async () => {
    const network = await met(THREE);
    network.cut.add("weur>apac");
    const dot = dotOf(receiptOf(await network.purge("weur")));
    await network.sync("apac", 0, { [dot.hub]: dot.counter });
    expect(shard(network, "apac", 0).purges.vector[dot.hub]).toBe(dot.counter);
  });

  test("that refers to an event that does not exist still gets a response in time", async () => {
    const network = await met(THREE);
    const before = network.now;
    await network.sync("apac", 0, { "weur.zzzz": 7 });
    expect(network.now - before).toBeLessThanOrEqual(HUB_LIMITS.wantTimeoutMillis);
  });

  test("whose hub was away gets the missed purges in its first response", async () => {
    const network = await met(THREE);
    network.kill("apac");
    const dot = dotOf(receiptOf(await network.purge("weur")));
    network.start("apac");
    await network.sync("apac", 0);
    expect(shard(network, "apac", 0).purges.vector[dot.hub]).toBe(dot.counter);
  });

  test("that does not respond delays `applied` until its lease expires, when the purge is complete", async () => {
    const network = await met(THREE);
    await network.sync("apac", 0);
    await network.sync("apac", 1);
    shard(network, "apac", 1).isResponding = false;
    const early = receiptOf(await network.purge("weur", { wait: "applied", timeoutSeconds: 1 }));
    const apac = early.regions.find((region) => region.region === "apac");
    expect(early.state).toBe("accepted");
    expect(apac).toEqual({ region: "apac", state: "accepted", reason: "waits for shard 1" });
    const late = receiptOf(
      await network.finish(network.hub("enam").receipt(dotOf(early), { wait: "applied", timeoutSeconds: 10 })),
    );
    expect(late.state).toBe("complete");
    expect((late.completeAt as number) - late.acceptedAt).toBeLessThanOrEqual(
      LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis + AWAIT_SLICE_MILLIS,
    );
  });

  test("that does not respond does not delay the report of `complete`", async () => {
    const network = await met(THREE);
    await network.sync("apac", 1);
    shard(network, "apac", 1).isResponding = false;
    const requestedAt = network.now;
    const { state } = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect(state).toBe("complete");
    expect(network.now - requestedAt).toBeLessThan(LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis + 500);
  });

  test("that is idle delays `complete` if it does not respond, because it may be fetching without a lease", async () => {
    const network = await met(THREE);
    shard(network, "apac", 1).isResponding = false;
    const { acceptedAt, completeAt } = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect((completeAt as number) - acceptedAt).toBeGreaterThan(LEASES_EXPIRE_AFTER - 100);
  });

  test("whose lease is about to expire delays `complete` as long as an idle one", async () => {
    const network = await met(THREE);
    await network.sync("apac", 1);
    shard(network, "apac", 1).isResponding = false;
    await network.run(LEASES_EXPIRE_AFTER - 300);
    const { acceptedAt, completeAt } = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect((completeAt as number) - acceptedAt).toBeGreaterThan(LEASES_EXPIRE_AFTER);
  });

  test.each([
    { what: "idle", region: "apac", hasLease: false },
    { what: "idle", region: "weur", hasLease: false },
    { what: "in use", region: "apac", hasLease: true },
    { what: "in use", region: "weur", hasLease: true },
  ] as const)(
    "of $region that was $what and does not respond delays a purge no longer if others follow",
    async (each) => {
      const network = await met(THREE);
      if (each.hasLease) await network.sync(each.region, 1);
      shard(network, each.region, 1).isResponding = false;
      for (let second = 1; second <= 8; second++) network.at(second * 1000, () => void network.startPurge("enam"));
      const dot = dotOf(receiptOf(await network.purge("weur")));
      await network.run(LEASES_EXPIRE_AFTER + 500);
      const { regions } = await readReceipt(network, dot, each.region);
      expect(regions.find(({ region }) => region === each.region)?.appliedAt).toBeDefined();
    },
  );

  test("that has moved does not acknowledge for its old isolate, whose lease may still be valid", async () => {
    const network = await met(THREE);
    await network.sync("apac", 0);
    const moved = shard(network, "apac", 0);
    moved.isolate = "another one";
    moved.purges = new PurgeSet();
    const receipt = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect((receipt.completeAt as number) - receipt.acceptedAt).toBeGreaterThan(LEASES_EXPIRE_AFTER - 100);
  });

  test("that is idle need not know earlier purges to acknowledge the latest", async () => {
    const network = await met(THREE);
    receiptOf(await network.purge("weur"));
    await network.run(SETTLING);
    shard(network, "apac", 0).purges = new PurgeSet();
    const receipt = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect((receipt.completeAt as number) - receipt.acceptedAt).toBeLessThan(200);
  });

  test("takes part in a dry run, in use or not", async () => {
    const network = await met(THREE);
    expect(await network.finish(network.hub("apac").dryRun({ v: 1, scopes: [] }))).toEqual({
      v: 1,
      entries: 3,
      bytes: 200,
    });
  });
});

describe("a receipt", () => {
  test("names the regions that cannot be reached, and becomes complete when they are back", async () => {
    const network = await met(THREE);
    network.kill("apac");
    const partial = receiptOf(await network.purge("weur", { wait: "applied", timeoutSeconds: 5 }));
    expect(partial).toMatchObject({ state: "partial", missing: ["apac"] });
    expect(partial.regions.find(({ region }) => region === "apac")).toMatchObject({
      state: "pending",
      reason: "its hub does not respond",
    });
    const longest = unreachedExpireAfter({});
    expect((partial.completeBy as number) - partial.acceptedAt).toBeLessThanOrEqual(longest + 200);
    network.start("apac");
    await network.run(SETTLING);
    const whole = await readReceipt(network, dotOf(partial), "enam");
    expect(whole).toMatchObject({ id: partial.id, state: "complete", missing: [] });
  });

  test("is complete once every shard has acknowledged the purge: after one round trip if all is well", async () => {
    const network = await met(THREE);
    for (const region of THREE) await network.sync(region, 0);
    const done = receiptOf(await network.purge("weur", { wait: "complete" }));
    expect(done.state).toBe("complete");
    expect((done.completeAt as number) - done.acceptedAt).toBeLessThan(200);
  });

  test("is complete despite a lost region once that region can no longer release older responses, and not before", async () => {
    const network = await met(THREE);
    // After a long time, the hub must not mistake what it has dropped for something old.
    await network.run(600_000);
    network.kill("apac");
    const { id, acceptedAt } = receiptOf(await network.purge("weur"));
    const longest = unreachedExpireAfter({});
    while (network.now + 8_000 < acceptedAt + longest) {
      receiptOf(await network.purge("weur", { scopes: [{ kind: "tag", tag: `later ${network.now}` }] }));
      await network.run(1_000);
      expect((await readReceipt(network, dotOf({ id }))).state).toBe("partial");
    }
    await network.run(9_000);
    expect(await readReceipt(network, dotOf({ id }))).toMatchObject({ state: "complete", missing: ["apac"] });
  });

  test("can be read from a hub that did not have the purge yet, and from none if there is no such purge", async () => {
    const network = await met(THREE);
    network.cut.add("weur>apac");
    const { id } = receiptOf(await network.purge("weur"));
    const waiting = { wait: "accepted", timeoutSeconds: 0 } as const;
    expect(receiptOf(await network.finish(network.hub("apac").receipt(dotOf({ id }), waiting))).id).toBe(id);
    const nothing = network.hub("apac").receipt({ hub: "weur.zzzz", counter: 1 }, waiting);
    expect(refusalOf(await network.finish(nothing)).code).toBe("no-such-purge");
  });

  test("is on the list of every hub, newest first, page by page", async () => {
    const network = await met(THREE);
    const made: string[] = [];
    for (let count = 0; count < 7; count++) {
      made.unshift(receiptOf(await network.purge(THREE[count % 3] as RegionId)).id);
      await network.run(1_000);
    }
    const listed: string[] = [];
    let cursor: string | undefined;
    do {
      const position = cursor === undefined ? undefined : parseCursor(cursor);
      const page = await network.finish(
        network
          .hub(THREE[listed.length % 3] as RegionId)
          .list({ limit: 2, ...(position === undefined ? {} : { cursor: position }) }),
      );
      listed.push(...page.purges.map(({ id }) => id));
      cursor = page.cursor;
    } while (cursor !== undefined);
    expect(listed).toEqual(made);
    expect(await network.finish(network.hub("weur").list({ limit: 5, state: "partial" }))).toEqual({ purges: [] });
  });
});

// Found with real processes: one second became six, because a silent region got its own timeout again and again.
test.each(["applied", "complete"] as const)("a silent region does not delay clients that wait for %s", async (wait) => {
  const network = await met(THREE);
  network.split(["weur", "enam"], ["apac"]);
  const before = network.now;
  const { state, missing } = receiptOf(await network.purge("weur", { wait, timeoutSeconds: 1 }));
  expect([state, missing]).toEqual(["partial", ["apac"]]);
  expect(network.now - before).toBeLessThanOrEqual(1_000 + AWAIT_LATE_MILLIS);
});

describe("a purge that was complete", () => {
  test("is complete at every hub since the same instant, regardless of queries and restarts", async () => {
    const network = await met(THREE);
    const done = receiptOf(await network.purge("weur", { wait: "complete", timeoutSeconds: 10 }));
    expect(done.state).toBe("complete");
    await network.run(SETTLING);
    for (const region of THREE) network.restart(region);
    for (const region of THREE) {
      const { state, completeAt, regions } = await readReceipt(network, dotOf(done), region, 1);
      expect([region, state, completeAt]).toEqual([region, "complete", done.completeAt]);
      expect(regions.map((one) => one.state)).toEqual(["complete", "complete", "complete"]);
    }
  });

  // An idle hub loses its memory. With a query every half minute, each receipt said `applied`.
  test("is reported in time even to clients that query less often than idle hubs are evicted", async () => {
    const network = await met(THREE);
    const accepted = receiptOf(await network.purge("weur"));
    const look = async () => {
      const { state } = await readReceipt(network, dotOf(accepted), "weur", 1);
      await network.run(millis(10_000));
      for (const region of THREE) network.restart(region);
      return state;
    };
    await look();
    await look();
    expect(await look()).toBe("complete");
  });

  test("stays complete when all other regions are lost", async () => {
    const network = await met(THREE);
    const done = receiptOf(await network.purge("weur", { wait: "complete", timeoutSeconds: 10 }));
    for (const region of THREE) network.kill(region);
    network.start("weur");
    const { state, completeAt, regions } = await readReceipt(network, dotOf(done), "weur", 1);
    expect([state, completeAt]).toEqual(["complete", done.completeAt]);
    expect(regions.find(({ region }) => region === "weur")?.state).toBe("complete");
  });
});

describe("a client that waits for `complete`", () => {
  test.each([
    { regions: ["weur"], busy: "weur", edgesFor: 0 },
    { regions: ["weur"], busy: "weur", edgesFor: 1_100 },
    { regions: THREE, busy: "weur", edgesFor: 1_100 },
    { regions: THREE, busy: "apac", edgesFor: 1_100 },
    { regions: THREE, busy: "apac", edgesFor: AWAIT_SLICE_MILLIS + 200 },
  ] as const)(
    "gets it as soon as the edges of $busy need $edgesFor ms: $regions",
    async ({ regions, busy, edgesFor }) => {
      const network = await met(regions);
      network.delay = () => 10;
      await network.sync(busy, 0);
      shard(network, busy, 0).appliesIn = millis(edgesFor);
      const requestedAt = network.now;
      expect(receiptOf(await network.purge("weur", { wait: "complete" })).state).toBe("complete");
      expect(network.now - requestedAt).toBeGreaterThanOrEqual(edgesFor);
      expect(network.now - requestedAt).toBeLessThan(edgesFor + HUB_LIMITS.sentMarginMillis + 50);
    },
  );

  test("does not wait out a slice for a region that did not respond to the last query", async () => {
    const network = await met(THREE);
    network.delay = () => 10;
    network.cut.add("weur>apac");
    const dot = dotOf(receiptOf(await network.purge("weur", { wait: "applied", timeoutSeconds: 5 })));
    network.cut.clear();
    const requestedAt = network.now;
    const waiting = network.hub("weur").receipt(dot, { wait: "complete", timeoutSeconds: 10 });
    expect(receiptOf(await network.finish(waiting)).state).toBe("complete");
    expect(network.now - requestedAt).toBeLessThan(AWAIT_SLICE_MILLIS / 2);
  });
});
