// A restarted hub does not know which shards have earlier leases. Until those have expired, it reports no purge as
// applied that a shard may not have.

import { describe, expect, test } from "vitest";
import { LEASES_EXPIRE_AFTER } from "../../../../control-plane/hub/leases/lease-times.ts";
import { HUB_LIMITS } from "../../../../control-plane/hub/limits.ts";
import type { Dot } from "../../../../control-plane/purge/vector.ts";
import { dotOf, met, readReceipt, receiptOf, shard, THREE } from "../hub-world.ts";
import type { Network } from "../network.ts";

/** Three regions. The shard `weur:0` has just got a lease, and then stops responding. */
async function withSilentShard(): Promise<Network> {
  const network = await met(THREE);
  await network.sync("weur", 0);
  shard(network, "weur", 0).isResponding = false;
  return network;
}

const weurOf = async (network: Network, dot: Dot) =>
  (await readReceipt(network, dot)).regions.find(({ region }) => region === "weur");

/** Purges at another hub. Returns how long after this call weur has applied the purge. */
async function untilApplied(network: Network): Promise<number> {
  const startedAt = network.now;
  const { regions } = receiptOf(await network.purge("enam", { wait: "applied" }));
  const appliedAt = regions.find(({ region }) => region === "weur")?.appliedAt ?? expect.unreachable();
  return appliedAt - startedAt;
}

test.each([
  ["a silent shard", false],
  ["the leases from before a restart", true],
])("a purge that waits for %s is dated by the lease's end, and not by a late reader", async (_, restarts) => {
  const network = await withSilentShard();
  if (restarts) network.restart("weur");
  const { acceptedAt, ...receipt } = receiptOf(await network.purge("enam"));
  await network.run(30_000);
  const appliedAfter = ((await weurOf(network, dotOf(receipt)))?.appliedAt ?? 0) - acceptedAt;
  expect(appliedAfter).toBeGreaterThan(LEASES_EXPIRE_AFTER - 500);
  expect(appliedAfter).toBeLessThan(LEASES_EXPIRE_AFTER + 500);
});

describe("after a restart of its hub, a purge", () => {
  test("from before it is not applied while a shard may have an earlier lease", async () => {
    const network = await withSilentShard();
    const dot = dotOf(receiptOf(await network.purge("enam")));
    await network.run(100);
    expect(await weurOf(network, dot)).toMatchObject({ state: "accepted", reason: "waits for shard 0" });
    network.restart("weur");
    expect(await weurOf(network, dot)).toMatchObject({ state: "accepted", reason: "waits for shard 0, 1" });
    await network.run(LEASES_EXPIRE_AFTER);
    expect((await weurOf(network, dot))?.appliedAt).toBeDefined();
  });

  test("from just before it waits for an idle shard that does not respond", async () => {
    const network = await met(THREE);
    shard(network, "weur", 0).isResponding = false;
    const dot = dotOf(receiptOf(await network.purge("enam")));
    await network.run(100);
    network.restart("weur");
    expect(await weurOf(network, dot)).toMatchObject({ state: "accepted" });
    await network.run(LEASES_EXPIRE_AFTER);
    expect((await weurOf(network, dot))?.appliedAt).toBeDefined();
  });

  test("from after it waits for a silent shard until every earlier lease has expired", async () => {
    const network = await withSilentShard();
    network.restart("weur");
    expect(await untilApplied(network)).toBeGreaterThanOrEqual(LEASES_EXPIRE_AFTER);
  });

  test("is applied at once if the hub had granted no leases for a while before", async () => {
    const network = await withSilentShard();
    shard(network, "weur", 0).isResponding = true;
    await network.run(HUB_LIMITS.leasesNotedMillis + LEASES_EXPIRE_AFTER + HUB_LIMITS.restartSkewMillis);
    network.restart("weur");
    expect(await untilApplied(network)).toBeLessThan(500);
  });

  /** The time after which the platform evicts an idle object. */
  const IDLE = 10_000;

  test("is applied at once if the platform has only evicted the idle hub", async () => {
    const network = await withSilentShard();
    shard(network, "weur", 0).isResponding = true;
    await network.run(IDLE);
    network.evict("weur");
    expect(await untilApplied(network)).toBeLessThan(500);
  });

  test("waits for leases that the hub granted in another isolate meanwhile", async () => {
    const network = await met(THREE);
    await network.sync("weur", 0);
    const { memory } = network.site("weur");
    await network.run(IDLE);
    network.restart("weur");
    await network.sync("weur", 0);
    // The isolate that got this lease cannot be reached any more.
    shard(network, "weur", 0).isolate = "another";
    network.site("weur").memory = memory;
    network.evict("weur");
    expect(await untilApplied(network)).toBeGreaterThanOrEqual(LEASES_EXPIRE_AFTER);
  });

  test("is applied at once if the region has never had a client", async () => {
    const network = await met(THREE);
    await network.run(LEASES_EXPIRE_AFTER + HUB_LIMITS.restartSkewMillis);
    network.restart("weur");
    expect(await untilApplied(network)).toBeLessThan(500);
  });

  test("that was applied before stays so", async () => {
    const network = await met(THREE);
    await network.sync("weur", 0);
    const dot = dotOf(receiptOf(await network.purge("weur", { wait: "applied" })));
    network.restart("weur");
    expect((await weurOf(network, dot))?.appliedAt).toBeDefined();
  });
});
