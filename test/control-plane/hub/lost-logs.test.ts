// Hubs with a new log: they may lack purges that are complete, so they take part only once others have told them.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { Ledger } from "../../../control-plane/hub/log/ledger.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { dotOf, lease, met, readReceipt, receiptOf, refusalOf, THREE } from "./hub-world.ts";
import { MemoryLog } from "./memory-log.ts";
import { Network, SETTLING } from "./network.ts";

const FIVE: RegionId[] = ["enam", "weur", "apac", "sam", "oc"];
const PAGE = purgeTarget("https://site.test/page", []);

/** Whether a region's hub would have its shards drop a response that was fetched when `seen` was known. */
function isPurged(network: Network, region: RegionId, seen = {}): boolean {
  const log = new MemoryLog();
  log.restore(network.site(region).log.snapshot());
  const ledger = new Ledger({ log, now: () => 0 as never, random: () => 0 }, region);
  return ledger.purges.verdict(PAGE, seen) === "hard";
}

describe("a hub that has lost its log", () => {
  test("replaces that log even if it stops right after it has learned of it", () => {
    const open = (log: MemoryLog, random: number) =>
      new Ledger({ log, now: () => 0 as never, random: () => random }, "apac");
    const [lost, log] = [new MemoryLog(), new MemoryLog()];
    const earlier = open(lost, 0.1);
    open(log, 0.2);
    log.append([lost.find(earlier.joinDot) ?? expect.unreachable()]);
    expect([...open(log, 0.3).replaced]).toEqual([earlier.hub]);
    const { writes } = log;
    open(log, 0.3);
    expect(log.writes).toBe(writes);
  });

  test("grants no lease and accepts no purge until enough others have responded", async () => {
    const network = await met(THREE);
    network.kill("enam");
    network.loseDisk("apac");
    expect(await lease(network, "apac")).toBeUndefined();
    expect(refusalOf(await network.purge("apac")).code).toBe("not-joined");
    expect(network.hub("apac").state().joined).toBe(false);
    network.start("enam");
    await network.run(SETTLING);
    expect(await lease(network, "apac")).toBeDefined();
    receiptOf(await network.purge("apac"));
  });

  test("is not heard by others before that", async () => {
    const network = await met(THREE);
    network.kill("enam");
    network.loseDisk("apac");
    await network.run(60_000);
    expect(await lease(network, "weur")).toBeUndefined();
  });

  test("purges nothing, since the others have all purges", async () => {
    const network = await met(THREE);
    const { vector } = network.hub("weur").state();
    network.loseDisk("apac");
    await network.run(SETTLING);
    expect(network.hub("apac").state().joined).toBe(true);
    expect(isPurged(network, "apac", vector)).toBe(false);
  });

  test("purges everything everywhere if most hubs have lost their logs", async () => {
    const network = await met(THREE);
    const { vector } = network.hub("enam").state();
    for (const region of ["weur", "apac"] as const) network.loseDisk(region);
    await network.run(SETTLING);
    for (const region of THREE) {
      expect(network.hub(region).state().joined).toBe(true);
      expect(isPurged(network, region, vector), region).toBe(true);
    }
  });

  test("does not count for a majority with what its lost log had", async () => {
    const network = await met(FIVE);
    const only = (...pairs: readonly (readonly [RegionId, RegionId])[]): void => {
      for (const region of FIVE) network.isolate(region);
      for (const [one, other] of pairs)
        for (const link of [`${one}>${other}`, `${other}>${one}`]) network.cut.delete(link);
    };
    // weur and enam have the purge. enam loses its log, and apac meets the new one before it gets the purge.
    only(["weur", "enam"]);
    const dot = dotOf(receiptOf(await network.purge("weur")));
    only(["enam", "apac"]);
    network.loseDisk("enam");
    await network.run(30_000);
    only(["weur", "apac"]);
    await network.run(120_000);
    expect(network.hub("apac").state().vector[dot.hub]).toBe(dot.counter);
    // Two hubs have it. The other three may grant leases without it.
    expect((await readReceipt(network, dot)).completeBy).toBeUndefined();
    only(["enam", "sam"], ["enam", "oc"], ["sam", "oc"]);
    await network.run(120_000);
    expect(await lease(network, "sam")).toBeDefined();
    expect((await readReceipt(network, dot)).state).toBe("partial");
  });
});

test("a hub whose log was replaced by an old copy notices it, even if only other hubs' events are missing", async () => {
  const network = await met(THREE);
  const { hub } = network.hub("apac").state();
  const backup = network.site("apac").log.snapshot();
  receiptOf(await network.purge("weur"));
  await network.run(SETTLING);
  network.kill("apac");
  network.site("apac").log.restore(backup);
  network.start("apac");
  expect(await lease(network, "apac")).toBeUndefined();
  await network.run(SETTLING);
  expect(network.hub("apac").state()).toMatchObject({ joined: true, vector: network.hub("weur").state().vector });
  expect(network.hub("apac").state().hub).not.toBe(hub);
});

test("the hubs of a new deployment join at once, although none has heard of another", async () => {
  for (const regions of [["weur"], ["weur", "enam"], THREE, FIVE] as RegionId[][]) {
    const network = new Network(regions);
    await network.run(5_000);
    for (const region of regions) expect(network.hub(region).state().joined, `${regions}`).toBe(true);
    for (const region of regions) expect(await lease(network, region), `${regions}`).toBeDefined();
  }
});
