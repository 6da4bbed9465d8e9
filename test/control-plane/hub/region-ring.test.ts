// A region's ring: the later decision wins everywhere, its hub takes one step after another, and none before all
// earlier leases are over.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { LEASES_EXPIRE_AFTER } from "../../../control-plane/hub/leases/lease-times.ts";
import {
  aimOf,
  describe as described,
  nextStep,
  RING_OVERLAP_MILLIS,
  type RingState,
} from "../../../control-plane/hub/region-ring.ts";
import type { ShardsEvent } from "../../../control-plane/purge/event.ts";
import { Network } from "./network.ts";

const WEEK = 7 * 86_400_000;
const OVERLAP = RING_OVERLAP_MILLIS;
const aim = (...weights: number[]) => ({ weights, overlap: millis(OVERLAP), storedFor: millis(WEEK) });

describe("the steps of a change", () => {
  test("announce the new shards, consult the earlier ones for an hour, and notify those that were taken out for as long as they store", () => {
    const steps: unknown[] = [];
    let state: RingState = { weights: [1, 1], shards: 2, since: epochMillis(0) };
    for (const at of [1, 2, 2 + OVERLAP - 1, 2 + OVERLAP, 3 + OVERLAP, 3 + OVERLAP + WEEK - 1, 3 + OVERLAP + WEEK]) {
      state = nextStep(state, aim(1), epochMillis(at));
      steps.push(described(state));
    }
    expect(steps).toEqual([
      { weights: [1, 1], shards: 2, isChanging: true },
      { weights: [1], before: [1, 1], shards: 2, isChanging: true },
      { weights: [1], before: [1, 1], shards: 2, isChanging: true },
      { weights: [1], shards: 2, isChanging: true },
      { weights: [1], shards: 2 },
      { weights: [1], shards: 2 },
      { weights: [1], shards: 1 },
    ]);
  });

  test("begin at once for another change, which consults the shards of the ring right before it", () => {
    const moving: RingState = { weights: [1, 1], before: [1], shards: 2, since: epochMillis(0) };
    const announced = nextStep(moving, aim(1, 1, 1), epochMillis(5));
    expect(announced).toEqual({ weights: [1, 1], before: [1], next: [1, 1, 1], shards: 3, since: 5 });
    expect(nextStep(announced, aim(1, 1, 1), epochMillis(9))).toEqual({
      weights: [1, 1, 1],
      before: [1, 1],
      shards: 3,
      since: 9,
    });
  });
});

describe("what a region's ring should be", () => {
  const decision = { weights: [1, 1, 1], configured: [1, 1] } as unknown as ShardsEvent;
  test("is the command's, until a deploy changes the configuration", () => {
    expect(aimOf({ shards: 2 }, undefined).weights).toEqual([1, 1]);
    expect(aimOf({ shards: 2 }, decision).weights).toEqual([1, 1, 1]);
    expect(aimOf({ shards: 4 }, decision).weights).toEqual([1, 1, 1, 1]);
  });
});

const REGIONS: readonly RegionId[] = ["weur", "enam", "apac"];

/** Three hubs that know each other, with configured rings of two shards. */
async function joined(): Promise<Network> {
  const network = new Network(REGIONS);
  await network.run(5_000);
  for (const region of REGIONS) await network.sync(region, 0);
  await network.run(LEASES_EXPIRE_AFTER);
  return network;
}

const ringsOf = (network: Network) => REGIONS.map((region) => network.hub(region).state().ring?.weights.length);

const command = (region: RegionId, shards: number) =>
  ({ v: 1, region, weights: new Array<number>(shards).fill(1), configured: [1, 1], by: "tester" }) as const;

describe("hubs", () => {
  test("put a new ring in force only once all leases from before its announcement have expired", async () => {
    const network = await joined();
    await network.finish(network.hub("enam").changeShards(command("weur", 3)));
    await network.run(100);
    await network.sync("weur", 0);
    expect(network.hub("weur").state().ring).toMatchObject({ weights: [1, 1], next: [1, 1, 1], shards: 3 });
    await network.run(LEASES_EXPIRE_AFTER - 200);
    expect(ringsOf(network)).toEqual([2, 2, 2]);
    await network.run(200);
    expect(network.hub("weur").state().ring).toMatchObject({ weights: [1, 1, 1], before: [1, 1] });
    expect(ringsOf(network)).toEqual([3, 2, 2]);
  });

  test("also announce a change that comes before they have described any ring", async () => {
    const network = new Network(REGIONS);
    await network.run(500);
    await network.finish(network.hub("weur").changeShards(command("weur", 3)));
    expect(network.hub("weur").state().ring).toBeUndefined();
    while (network.hub("weur").state().ring === undefined) await network.run(100);
    expect(network.hub("weur").state().ring).toMatchObject({ weights: [1, 1], next: [1, 1, 1], shards: 3 });
  });

  test("agree on one of two changes that were made at the same time, and keep it when they restart", async () => {
    const network = await joined();
    const [one, other] = [network.hub("enam"), network.hub("apac")];
    const both = [one.changeShards(command("weur", 3)), other.changeShards(command("weur", 5))];
    await network.finish(Promise.all(both));
    const settle = async () => {
      for (let step = 0; step < 4; step++) {
        network.hub("weur").state();
        await network.run(LEASES_EXPIRE_AFTER);
      }
      return network.hub("weur").state().ring?.weights.length;
    };
    const winner = await settle();
    expect([3, 5]).toContain(winner);
    network.restart("weur");
    expect(await settle()).toBe(winner);
    // A hub with a new log gets the decision from the others.
    network.loseDisk("weur");
    await network.run(30_000);
    expect(await settle()).toBe(winner);
  });

  test("keep the decision when its event is dropped from their logs", async () => {
    const network = new Network(REGIONS, 1, 2, { events: 6, bytes: 1_000_000 });
    await network.run(5_000);
    await network.finish(network.hub("weur").changeShards(command("weur", 3)));
    for (let purge = 0; purge < 20; purge++) await network.purge("weur");
    await network.run(5_000);
    expect(network.hub("weur").state().forgotten?.events).toBeGreaterThan(10);
    network.restart("weur");
    await network.run(5_000);
    for (let step = 0; step < 2; step++) {
      network.hub("weur").state();
      await network.run(LEASES_EXPIRE_AFTER);
    }
    expect(network.hub("weur").state().ring?.weights).toHaveLength(3);
  });
});
