// What a hub grants after a pause in which the platform has evicted it, and what it writes for that.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { HUB_LIMITS } from "../../../control-plane/hub/limits.ts";
import { met, NINE, THREE } from "./hub-world.ts";
import { type Network, SETTLING } from "./network.ts";

const SYNC = { v: 1, shard: 0, isolate: "a", vector: {} } as const;
const LEASE = { leaseMillis: LIMITS.leaseMillis, pending: undefined };
const PROVISIONAL = { leaseMillis: undefined, pending: { provisionalMillis: LIMITS.leaseMillis } };
const NOTHING_YET = { leaseMillis: undefined, pending: { provisionalMillis: undefined } };
const REFUSED = { leaseMillis: undefined, pending: undefined };
const FULL_FOR = LIMITS.hearingMillis - HUB_LIMITS.restartSkewMillis;

async function atOnce(network: Network) {
  const { leaseMillis, pending } = await network.finish(network.hub("weur").sync({ ...SYNC, atOnce: true }));
  return { leaseMillis, pending };
}

/** The hub of `weur` starts in another isolate, `duration` after it queried the others for a lease. */
async function paused(duration: number, regions: readonly RegionId[] = THREE): Promise<Network> {
  const network = await met(regions);
  await network.run(SETTLING);
  const requestedAt = network.now;
  await network.finish(network.hub("weur").sync(SYNC));
  await network.run(requestedAt + duration - network.now);
  network.restart("weur");
  return network;
}

describe("a hub that starts after a pause", () => {
  test.each([
    [FULL_FOR, LEASE],
    [FULL_FOR + 1, PROVISIONAL],
    [FULL_FOR + LIMITS.cutOffServeMillis, PROVISIONAL],
    [FULL_FOR + LIMITS.cutOffServeMillis + 1, NOTHING_YET],
  ])("of %i ms yields %j without waiting", async (duration, expected) => {
    const network = await paused(duration, NINE);
    const before = network.now;
    expect(await atOnce(network)).toEqual(expected);
    expect(network.now).toBe(before);
  });

  test("hears the others in the background", async () => {
    const network = await paused(50_000);
    await atOnce(network);
    await network.run(1_000);
    expect(await atOnce(network)).toEqual(LEASE);
  });

  test("lets a sync without `atOnce` wait for its lease", async () => {
    const network = await paused(50_000);
    expect(await network.finish(network.hub("weur").sync(SYNC))).toMatchObject(LEASE);
  });

  test("grants no provisional lease once it has found that it is cut off", async () => {
    const network = await paused(50_000);
    network.isolate("weur");
    expect(await atOnce(network)).toEqual(PROVISIONAL);
    await network.run(HUB_LIMITS.peerTimeoutMillis + 1);
    expect(await atOnce(network)).toEqual(REFUSED);
  });

  test("grants no provisional lease if another hub may not know of a route that serves", async () => {
    const network = await paused(50_000);
    network.deployed.set("weur", { allWaitForServing: false });
    network.start("weur");
    expect(await atOnce(network)).toEqual(NOTHING_YET);
  });

  test("has no hearing if its log is lost", async () => {
    const network = await paused(12_000);
    network.isolate("weur");
    network.site("weur").log.wipe();
    network.start("weur");
    expect(await atOnce(network)).toEqual(REFUSED);
  });

  test("does not count a hearing of other regions", async () => {
    const network = await paused(12_000);
    const { log } = network.site("weur");
    log.remember("heard", JSON.stringify({ regions: "enam,weur", at: network.now }));
    network.start("weur");
    expect(await atOnce(network)).toEqual(NOTHING_YET);
  });
});

describe("hearings are written", () => {
  /** How often the logged hearing changes in a minute in which `act` runs every half second. */
  async function writes(act: (network: Network) => Promise<unknown>): Promise<number> {
    const network = await paused(SETTLING);
    const logged = new Set([network.site("weur").log.remembered("heard")]);
    for (let count = 0; count < 120; count++) {
      await act(network);
      await network.run(500);
      logged.add(network.site("weur").log.remembered("heard"));
    }
    return logged.size - 1;
  }

  test("once in half a hearing under traffic", async () => {
    expect(await writes(atOnce)).toBe(6);
  });

  test("never for monitoring alone", async () => {
    expect(await writes((network) => network.finish(network.hub("weur").watch()))).toBe(0);
  });
});
