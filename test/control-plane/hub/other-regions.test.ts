// A deploy adds or removes regions, and reaches the hubs one after the other.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { unreachedExpireAfter } from "../../../control-plane/hub/leases/lease-times.ts";
import { dotOf, lease, met, readReceipt, receiptOf, refusalOf, THREE } from "./hub-world.ts";
import { Network, SETTLING } from "./network.ts";

const FOUR: RegionId[] = [...THREE, "sam"];
const FIVE: RegionId[] = [...FOUR, "oc"];

/** Three hubs, which know nothing of a fourth region. */
async function threeOfFour(): Promise<Network> {
  const network = new Network(FOUR);
  network.kill("sam");
  network.site("sam").log.wipe();
  for (const region of THREE) {
    network.kill(region);
    network.site(region).log.wipe();
    network.start(region, THREE);
  }
  await network.run(SETTLING);
  return network;
}

describe("a hub with other regions than before", () => {
  test("takes part once a majority of the earlier regions has the same, and so does a new region", async () => {
    const network = await threeOfFour();
    network.start("enam", FOUR);
    expect(await lease(network, "enam")).toBeUndefined();
    expect(refusalOf(await network.purge("enam")).code).toBe("not-joined");
    // The others are still a majority of the earlier regions.
    expect(await lease(network, "weur")).toBe(LIMITS.leaseMillis);
    receiptOf(await network.purge("weur"));
    network.start("weur", FOUR);
    network.start("sam", FOUR);
    await network.run(SETTLING);
    for (const region of ["enam", "weur", "sam"] as const) expect(await lease(network, region), region).toBeDefined();
    receiptOf(await network.purge("enam"));
  });

  test("is not heard by those that the deploy has not reached", async () => {
    const network = await threeOfFour();
    for (const region of ["enam", "weur"] as const) network.start(region, FOUR);
    await network.run(LIMITS.hearingMillis);
    expect(await lease(network, "apac")).toBeUndefined();
    network.start("apac", FOUR);
    await network.run(SETTLING);
    expect(await lease(network, "apac")).toBeDefined();
  });

  test("reports no purge as complete while a region that the deploy has not reached may still use leases", async () => {
    const network = await met(FIVE);
    await lease(network, "oc");
    const changedAt = network.now;
    for (const region of FOUR) network.start(region, FOUR);
    await network.run(5_000);
    expect(await lease(network, "enam")).toBeDefined();
    const { id, state, completeBy } = receiptOf(await network.purge("enam", { wait: "applied" }));
    expect(state).toBe("applied");
    expect(completeBy).toBeGreaterThanOrEqual(changedAt + unreachedExpireAfter({}));
    expect(await lease(network, "oc")).toBeDefined();
    await network.run((completeBy as number) - network.now);
    expect(await lease(network, "oc")).toBeUndefined();
    expect(await readReceipt(network, dotOf({ id }), "enam")).toMatchObject({
      state: "complete",
      earlierLeasesUntil: completeBy,
    });
  });

  test("joins without the removed ones if these were the majority", async () => {
    const network = await met(FIVE);
    for (const region of ["weur", "apac", "sam", "oc"] as const) network.kill(region);
    network.start("enam", ["enam"]);
    expect(await lease(network, "enam")).toBeDefined();
    receiptOf(await network.purge("enam"));
  });

  test("grants no lease once its own region is removed, and is idle", async () => {
    const network = await met(FIVE);
    for (const region of FIVE) network.start(region, FOUR);
    await network.run(SETTLING);
    expect(network.site("oc").alarmAt).toBeUndefined();
    expect(await lease(network, "oc")).toBeUndefined();
  });
});
