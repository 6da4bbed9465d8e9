// Leases: when a hub grants them, which hubs it must have heard, and which regions continue when others are lost.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { dotOf, lease, met, NINE, readReceipt, receiptOf, refusalOf, THREE } from "./hub-world.ts";
import { type Network, SETTLING } from "./network.ts";

/** Requests leases every second, as a shard with traffic does. Returns how many were granted. */
async function leasesFor(network: Network, regions: readonly RegionId[], seconds: number): Promise<number> {
  let granted = 0;
  for (let second = 0; second < seconds; second += 1) {
    for (const region of regions) granted += (await lease(network, region)) === undefined ? 0 : 1;
    await network.run(1_000);
  }
  return granted;
}

describe("a lease", () => {
  test("takes the round trip to the fourth nearest of eight other hubs after idleness", async () => {
    const network = await met(NINE);
    const between = (one: RegionId, other: RegionId): number => roundTrip(REGIONS[one].place, REGIONS[other].place);
    network.delay = (from, to) => between(from, to) / 2;
    for (const region of NINE) {
      await network.run(LIMITS.hearingMillis + 1_000);
      const before = network.now;
      expect(await lease(network, region)).toBe(LIMITS.leaseMillis);
      const trips = NINE.filter((other) => other !== region).map((other) => between(region, other));
      const fourth = trips.sort((one, other) => one - other)[3] as number;
      // Each way ends at a whole millisecond.
      expect(Math.abs(network.now - before - fourth), region).toBeLessThanOrEqual(2);
    }
  });

  test("is refused once too few hubs were heard within a hearing, and granted again when they respond", async () => {
    const network = await met(THREE);
    expect(await lease(network, "weur")).toBe(LIMITS.leaseMillis);
    network.isolate("weur");
    await network.run(LIMITS.hearingMillis - 100);
    expect(await lease(network, "weur")).toBe(LIMITS.leaseMillis);
    await network.run(1_000);
    expect(await lease(network, "weur")).toBeUndefined();
    network.isolate("weur", false);
    expect(await leasesFor(network, ["weur"], 4)).toBeGreaterThanOrEqual(2);
  });

  test("needs no query for as long as traffic renews the hearings in the background", async () => {
    const network = await met(NINE);
    await lease(network, "weur");
    for (let second = 0; second < 60; second += 1) {
      const before = network.now;
      expect(await lease(network, "weur")).toBe(LIMITS.leaseMillis);
      expect(network.now).toBe(before);
      await network.run(1_000);
    }
  });

  test("is refused by a hub that gets messages from others but no responses", async () => {
    const network = await met(THREE);
    for (const other of ["enam", "apac"]) network.cut.add(`weur>${other}`);
    await network.run(LIMITS.hearingMillis + 1);
    receiptOf(await network.purge("enam"));
    await network.run(200);
    expect(await lease(network, "weur")).toBeUndefined();
  });

  test("includes every purge that was complete anywhere when it was granted", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const network = await met(THREE, seed);
      network.cut.add("weur>apac");
      const done = receiptOf(await network.purge("weur", { wait: "complete", timeoutSeconds: 60 }));
      const response = await network.finish(network.hub("apac").sync({ v: 1, shard: 0, isolate: "a", vector: {} }));
      if (done.state === "complete" && response.leaseMillis !== undefined) {
        expect(response.vector[dotOf(done).hub], `seed ${seed}`).toBeGreaterThanOrEqual(dotOf(done).counter);
      }
    }
  });

  test("is granted only after storage was read, since the hub may have been replaced while it waited", async () => {
    const network = await met(THREE);
    network.site("weur").log.touch = () => {
      throw new Error("this object was replaced");
    };
    await expect(lease(network, "weur")).rejects.toThrow("replaced");
  });
});

describe("a lost region", () => {
  test("costs the others no lease, and makes none of them wait", async () => {
    const network = await met(NINE);
    const rest = NINE.filter((region) => region !== "apac");
    await leasesFor(network, rest, 1);
    network.kill("apac");
    expect(await leasesFor(network, rest, 60)).toBe(60 * rest.length);
  });

  test("costs no lease if only one hub cannot reach it", async () => {
    const network = await met(THREE);
    network.split(["weur"], ["apac"]);
    expect(await leasesFor(network, THREE, 60)).toBe(60 * THREE.length);
  });

  test("of two leaves the other with leases, but no purge is accepted until it is back", async () => {
    const network = await met(["weur", "enam"]);
    network.kill("enam");
    expect(await leasesFor(network, ["weur"], 60)).toBe(60);
    const refusal = refusalOf(await network.purge("weur"));
    expect(refusal.code).toBe("not-durable");
    await network.run(SETTLING);
    const pending = await readReceipt(network, dotOf(refusal));
    expect([pending.state, pending.completeBy]).toEqual(["partial", undefined]);
    network.start("enam");
    await network.run(SETTLING);
    expect((await readReceipt(network, dotOf(refusal))).state).toBe("complete");
  });

  test("accepts purges as soon as it is back", async () => {
    const network = await met(THREE);
    network.isolate("apac");
    await leasesFor(network, ["weur", "enam"], 40);
    expect(refusalOf(await network.purge("apac")).code).toBe("not-durable");
    network.isolate("apac", false);
    expect(receiptOf(await network.purge("apac", { wait: "applied" })).state).toBe("complete");
  });

  test("is one of a minority: only the majority of a partitioned network has leases and completes purges", async () => {
    const network = await met(NINE);
    const [few, many] = [NINE.slice(0, 4), NINE.slice(4)];
    network.split(few, many);
    await leasesFor(network, NINE, LIMITS.hearingMillis / 1_000 + 2);
    expect(await leasesFor(network, many, 5)).toBe(5 * many.length);
    expect(await leasesFor(network, few, 5)).toBe(0);
    const [minor, major] = [receiptOf(await network.purge("wnam")), receiptOf(await network.purge("apac"))];
    await network.run(200_000);
    expect((await readReceipt(network, dotOf(minor), "wnam")).state).toBe("partial");
    expect((await readReceipt(network, dotOf(major), "apac")).state).toBe("complete");
  });
});
