// Long leases of edges: no receipt and no version gets ahead of them, and nothing waits where there are none.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { millis, seconds } from "../../../../config/runtime/units.ts";
import {
  ALL_EXPIRE_AFTER,
  heldExpireAfter,
  longExpireAfter,
  unreachedExpireAfter,
} from "../../../../control-plane/hub/leases/lease-times.ts";
import { LONG_LEASE_SHARE } from "../../../../control-plane/hub/leases/long-leases.ts";
import { HUB_LIMITS } from "../../../../control-plane/hub/limits.ts";
import { CLAIM_RETRY_MILLIS } from "../../../../control-plane/hub/peers/lease-claims.ts";
import type { VersionCommand } from "../../../../control-plane/hub/rollout/messages.ts";
import { dotOf, met, readReceipt, receiptOf, THREE } from "../hub-world.ts";
import { type Network, SETTLING } from "../network.ts";

const LONG = millis(30_000);
/** Until then an edge can have a lease that a shard granted at the end of its own. */
const VALID = LIMITS.leaseMillis + LONG;
/** The longest wait for it without a restart. */
const OVER = longExpireAfter(LONG) + LONG * LONG_LEASE_SHARE;
const LONGEST = longExpireAfter(millis(LIMITS.edgeLeaseSeconds.max * 1_000));

/** A deployment reaches these regions. No route serves while cut off, so hubs wait no longer than they must. */
function deploy(network: Network, longLease: number | undefined, regions: readonly RegionId[] = THREE): void {
  for (const region of regions) {
    network.deployed.set(region, {
      servesWhenCutOff: false,
      longLease: longLease === undefined ? undefined : millis(longLease),
    });
    network.restart(region);
  }
}

/** The length that a shard may grant, once its hub has had time to reach the others. */
async function permitted(network: Network, region: RegionId): Promise<number | undefined> {
  await network.sync(region, 0);
  await network.run(300);
  return (await network.sync(region, 0)).longLeaseMillis;
}

/** Hubs of which only apac has the setting, and has just permitted long leases. */
async function leased(): Promise<Network> {
  const network = await met(THREE);
  deploy(network, undefined);
  deploy(network, LONG, ["apac"]);
  expect(await permitted(network, "apac")).toBe(LONG);
  return network;
}

/** Purges, and returns how long it takes until the receipt says `complete`. */
async function untilComplete(network: Network, at: RegionId = "weur"): Promise<number> {
  const from = network.now;
  let receipt = receiptOf(await network.purge(at, { wait: "complete", timeoutSeconds: 60 }));
  if (receipt.state !== "complete") {
    const waiting = { wait: "complete", timeoutSeconds: 60 } as const;
    receipt = receiptOf(await network.finish(network.hub(at).receipt(dotOf(receipt), waiting)));
  }
  expect(receipt.state).toBe("complete");
  return network.now - from;
}

test("the longest lease ends within the times that receipts wait for a lost region", () => {
  const outlasting = { servesWhenCutOff: false, hasLongLeases: true };
  expect(heldExpireAfter(outlasting)).toBeGreaterThanOrEqual(LONGEST);
  expect(heldExpireAfter(outlasting)).toBe(heldExpireAfter({}));
  expect(unreachedExpireAfter(outlasting)).toBe(ALL_EXPIRE_AFTER);
});

describe("a purge", () => {
  test.each(["weur", "apac"] as const)("at %s is complete once long leases have expired", async (at) => {
    const took = await untilComplete(await leased(), at);
    expect(took).toBeGreaterThan(VALID);
    expect(took).toBeLessThan(OVER + 500);
  });

  test("says meanwhile what it waits for, and keeps its date while shards get further permits", async () => {
    const network = await leased();
    const dot = dotOf(receiptOf(await network.purge("apac")));
    await network.run(3_000);
    const first = await readReceipt(network, dot, "apac");
    expect(first).toMatchObject({ state: "accepted", appliedAt: undefined, missing: [] });
    expect(first.edgeLeasesUntil).toBe(first.completeBy);
    expect(first.regions.map(({ state, reason }) => reason ?? state)).toEqual([
      "complete",
      "complete",
      "waits for edges' leases to expire (edgeLeaseSeconds)",
    ]);
    while (network.now + 1_000 < (first.completeBy ?? 0)) {
      await network.sync("apac", 0);
      expect(await readReceipt(network, dot, "apac")).toMatchObject({
        state: "accepted",
        completeBy: first.completeBy,
      });
      await network.run(700);
    }
    await network.run(1_000);
    const last = await readReceipt(network, dot, "apac");
    expect(last).toMatchObject({ state: "complete", appliedAt: first.completeBy, edgeLeasesUntil: undefined });
  });

  test("does not wait for a region that has permitted none for as long as they last", async () => {
    const network = await leased();
    await network.run(OVER);
    expect(await untilComplete(network)).toBeLessThan(500);
  });

  test("that nobody queried is applied as of the leases' end, although its hub permits others since", async () => {
    const network = await leased();
    const { id, acceptedAt } = receiptOf(await network.purge("weur"));
    for (let visit = 0; visit < 10; visit += 1) {
      await network.run(12_000);
      network.restart("apac");
      await network.sync("apac", 0);
    }
    const { state, appliedAt = 0 } = await readReceipt(network, dotOf({ id }));
    expect(state).toBe("complete");
    expect(appliedAt - acceptedAt).toBeGreaterThan(VALID);
    expect(appliedAt - acceptedAt).toBeLessThan(OVER + HUB_LIMITS.leasesNotedMillis + HUB_LIMITS.restartSkewMillis);
  });

  test("waits no longer if the hub is evicted", async () => {
    const network = await leased();
    await network.run(12_000);
    network.evict("apac");
    const took = 12_000 + (await untilComplete(network));
    expect(took).toBeGreaterThan(VALID);
    expect(took).toBeLessThan(OVER + 500);
  });

  test("waits for permits that were only written ahead, on a machine whose clock is ahead", async () => {
    const network = await leased();
    for (let passed = 0; passed < 2 * HUB_LIMITS.leasesNotedMillis; passed += 1_000) {
      await network.run(1_000);
      await network.sync("apac", 0);
    }
    network.skew.set("apac", HUB_LIMITS.restartSkewMillis - 1);
    network.restart("apac");
    expect(await untilComplete(network)).toBeGreaterThan(VALID);
  });

  test("waits for leases from before a purge by the clock of a machine that is ahead", async () => {
    const network = await leased();
    const from = network.now;
    const dot = dotOf(receiptOf(await network.purge("apac")));
    await network.run(3_000);
    await network.sync("apac", 0);
    network.skew.set("apac", HUB_LIMITS.restartSkewMillis - 1);
    network.restart("apac");
    await network.run(from + VALID - 200 - network.now);
    expect((await readReceipt(network, dot, "apac")).state).toBe("accepted");
  });

  test("waits for permits from another isolate, of which the first one remembers nothing", async () => {
    const network = await leased();
    const { memory } = network.site("apac");
    await network.run(OVER);
    network.restart("apac");
    expect(await permitted(network, "apac")).toBe(LONG);
    network.site("apac").memory = memory;
    network.evict("apac");
    expect(await untilComplete(network)).toBeGreaterThan(VALID);
  });

  test("waits for a lost region's leases at a hub that has no such route itself", async () => {
    const network = await leased();
    network.kill("apac");
    expect(await untilComplete(network)).toBeGreaterThan(LIMITS.hearingMillis + VALID);
  });

  test("waits for them at a hub that has lost its log since", async () => {
    const network = await leased();
    network.loseDisk("weur");
    await network.run(SETTLING);
    expect(await permitted(network, "apac")).toBe(LONG);
    network.kill("apac");
    expect(await untilComplete(network)).toBeGreaterThan(LIMITS.hearingMillis + VALID);
  });

  test("waits for the leases of a lost log, although the setting is gone, and later for none", async () => {
    const network = await leased();
    network.site("apac").log.wipe();
    deploy(network, undefined, ["apac"]);
    expect(await untilComplete(network)).toBeGreaterThan(VALID);
    await network.run(LONGEST);
    expect(await untilComplete(network)).toBeLessThan(500);
    network.kill("apac");
    expect(await untilComplete(network)).toBeLessThan(unreachedExpireAfter({ servesWhenCutOff: false }) + 1_000);
  });

  test("waits for the deployed length if all logs are lost", async () => {
    const network = await leased();
    const from = network.now;
    for (const region of THREE) network.site(region).log.wipe();
    deploy(network, LONG);
    await network.run(5_000);
    await untilComplete(network);
    expect(network.now - from).toBeGreaterThan(VALID);
  });

  test.each([5_000, undefined])("waits for earlier leases after a deployment that sets %s", async (lower) => {
    const network = await leased();
    deploy(network, lower);
    expect(await permitted(network, "apac")).toBe(lower);
    expect(await untilComplete(network)).toBeGreaterThan(VALID - 400);
  });

  test("is as fast as without the setting once that is removed and has run out, also if a region is lost", async () => {
    const network = await leased();
    deploy(network, undefined);
    await network.run(OVER);
    await network.sync("apac", 0);
    expect(await untilComplete(network)).toBeLessThan(500);
    network.kill("apac");
    expect(await untilComplete(network)).toBeLessThan(unreachedExpireAfter({ servesWhenCutOff: false }) + 1_000);
  });
});

describe("a hub permits long leases", () => {
  test("never without such a route, and then stores nothing about them", async () => {
    const network = await met(THREE);
    expect(await permitted(network, "apac")).toBeUndefined();
    await untilComplete(network);
    const { log } = network.site("apac");
    expect([log.remembered("claims"), log.remembered("longLeases")]).toEqual([undefined, undefined]);
  });

  test("only once every other hub knows that, and then also while one is down", async () => {
    const network = await met(THREE);
    deploy(network, LONG);
    network.kill("enam");
    expect(await permitted(network, "apac")).toBeUndefined();
    network.start("enam");
    await network.run(CLAIM_RETRY_MILLIS);
    expect(await permitted(network, "apac")).toBe(LONG);
    network.kill("enam");
    network.restart("apac");
    expect(await permitted(network, "apac")).toBe(LONG);
  });

  test("not if a hub that knew it has lost its log before the last one responded", async () => {
    const regions: RegionId[] = [...THREE, "sam", "oc"];
    const network = await met(regions);
    deploy(network, LONG, ["apac"]);
    const cut = (others: readonly RegionId[]): void => {
      network.cut.clear();
      network.split(["apac"], others);
    };
    cut(["enam", "sam", "oc"]);
    await network.sync("apac", 0);
    await network.run(100);
    expect(network.site("weur").log.remembered("claims")).toBeDefined();
    network.kill("weur");
    network.site("weur").log.wipe();
    network.isolate("apac");
    network.start("weur");
    await network.run(SETTLING);
    expect(network.hub("weur").state().joined).toBe(true);
    cut(["weur"]);
    expect(await permitted(network, "apac")).toBeUndefined();
  });

  test("not while it is cut off", async () => {
    const network = await leased();
    network.isolate("apac");
    await network.run(LIMITS.hearingMillis);
    expect(await permitted(network, "apac")).toBeUndefined();
  });

  test("with few writes and a short note, however many purges arrive", async () => {
    const network = await leased();
    const notes = new Set<string>();
    const from = network.now;
    while (network.now < from + 2 * LONG) {
      await network.purge("apac");
      await network.sync("apac", 0);
      await network.run(200);
      notes.add(network.site("apac").log.remembered("longLeases") ?? "");
    }
    expect(notes.size).toBeLessThanOrEqual(2 / LONG_LEASE_SHARE + 2);
    expect(JSON.parse([...notes].at(-1) ?? "").permits.length).toBeLessThanOrEqual(25);
  });
});

describe("a version of the configuration", () => {
  /** Hubs permit what a route requests, and the difference of clocks. */
  const REQUESTED_SECONDS = (LONG - LIMITS.dataCentreSkewMillis) / 1_000;

  async function apply(network: Network, edgeLeaseSeconds: number, how: Partial<VersionCommand> = {}): Promise<void> {
    const { rollout } = network.hub("weur");
    const settings = JSON.stringify({ routes: [{ name: "a" }, { name: "b", edgeLeaseSeconds }] });
    const command = { v: 1, settings, kept: {}, replaces: rollout.state().settled, by: "tester", ...how } as const;
    expect(await network.finish(rollout.apply(command))).toBeUndefined();
    await network.run(200);
  }
  const own = (network: Network) => network.hub("apac").rollout.state().own;

  test("raises and removes the lease, and is in force only once no edge can use the one before", async () => {
    const network = await met(THREE);
    await apply(network, REQUESTED_SECONDS);
    expect(await permitted(network, "apac")).toBe(LONG);
    await network.run(8_000);
    expect(own(network).isInForce).toBe(true);
    await network.sync("apac", 0);
    await apply(network, 1);
    expect(await permitted(network, "apac")).toBeUndefined();
    const { inForceAt } = own(network);
    await network.run(VALID - 1_000);
    expect(own(network).isInForce).toBe(false);
    await network.run(OVER - VALID + 1_000);
    expect(own(network)).toMatchObject({ isInForce: true, inForceAt });
    expect(await untilComplete(network)).toBeLessThan(500);
  });

  test("in a canary has long leases in that region only, and purges wait for them after it has failed", async () => {
    const network = await met(THREE);
    await apply(network, REQUESTED_SECONDS, { trial: { region: "apac", seconds: seconds(600) } });
    expect([await permitted(network, "weur"), await permitted(network, "apac")]).toEqual([undefined, LONG]);
    const from = network.now;
    await network.finish(network.hub("weur").rollout.endCanary({ by: "tester", reason: "errors" }));
    await untilComplete(network);
    expect(network.now - from).toBeGreaterThan(VALID);
  });

  test("of another region is not in force while its edges may have leases from this one", async () => {
    const network = await leased();
    await apply(network, 1, { trial: { region: "enam", seconds: seconds(600) } });
    await network.run(VALID - 1_000);
    expect(own(network)).toMatchObject({ version: "0", isInForce: false });
  });
});
