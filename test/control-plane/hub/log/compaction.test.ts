// Compaction of logs: they stay within their limits and no purge is forgotten. A hub that was away for longer than the
// other hubs' logs cover purges everything, reports that, and has the same state as all others in the end.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../../../config/runtime/units.ts";
import { GOSSIP_REPAIR_MAX_MILLIS } from "../../../../control-plane/hub/gossip/fan-out.ts";
import { LEASES_EXPIRE_AFTER } from "../../../../control-plane/hub/leases/lease-times.ts";
import { dropUpTo, type LogLimits } from "../../../../control-plane/hub/log/compaction.ts";
import { Ledger } from "../../../../control-plane/hub/log/ledger.ts";
import { messages } from "../../../../control-plane/hub/messages.ts";
import type { PurgeEvent } from "../../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../../control-plane/purge/purge-target.ts";
import { covers, type Dot, formatDot, type Vector } from "../../../../control-plane/purge/vector.ts";
import { newPurge } from "../../purge/purge-event.ts";
import { dotOf, met, NINE, receiptOf, refusalOf, shard, THREE } from "../hub-world.ts";
import { MemoryLog } from "../memory-log.ts";
import { type Network, SETTLING } from "../network.ts";

const SHORT: LogLimits = { events: 20, bytes: 1_000_000 };
const FOUR: RegionId[] = ["enam", "weur", "apac", "oc"];
const PAGE = purgeTarget("https://site.test/page", []);

/** Purges of one tag each, by these regions in turn. */
async function purgeMany(network: Network, regions: readonly RegionId[], count: number): Promise<Dot[]> {
  const dots: Dot[] = [];
  for (let index = 0; index < count; index++) {
    dots.push(dotOf(receiptOf(await network.purge(regions[index % regions.length] as RegionId, tagged(dots.length)))));
  }
  return dots;
}
const tagged = (index: number) => ({ scopes: [{ kind: "tag", tag: `tag-${index}` }] as const });

/** The verdict of the purges on a region's disk, which a hub loads at its start. */
function onDisk(network: Network, region: RegionId): Ledger {
  const log = new MemoryLog();
  log.restore(network.site(region).log.snapshot());
  return new Ledger({ log, now: () => epochMillis(network.now), random: network.random }, region);
}

describe("a log", () => {
  test("stays within its limits and forgets no purge, even after a restart", async () => {
    const network = await met(THREE, 1, SHORT);
    const began = network.hub("weur").state().vector;
    const dots: Dot[] = [];
    for (let round = 0; round < 40; round++) {
      const tag = `tag-${dots.length}`;
      const region = THREE[round % 3] as RegionId;
      dots.push(dotOf(receiptOf(await network.purge(region, { scopes: [{ kind: "tag", tag }] }))));
      for (const one of THREE) expect(network.site(one).log.length()).toBeLessThanOrEqual(SHORT.events + 3);
    }
    await network.run(SETTLING);
    for (const region of THREE) {
      const { purges, vector } = onDisk(network, region);
      expect(vector).toEqual(network.hub(region).state().vector);
      expect(network.hub(region).state().forgotten?.events).toBeGreaterThan(20);
      for (const [index, dot] of dots.entries()) {
        const target = purgeTarget("https://site.test/", [`tag-${index}`]);
        expect(purges.verdict(target, { ...vector, [dot.hub]: dot.counter - 1 })).toBe("hard");
        expect(purges.verdict(target, vector)).toBe("alive");
      }
      expect(purges.verdict(PAGE, began)).toBe("alive");
    }
  });

  test("is cut at the next event if its hub stopped before cutting it", () => {
    const log = new MemoryLog();
    const open = (limits: LogLimits) => new Ledger({ log, now: () => epochMillis(1), random: () => 0.5 }, "oc", limits);
    const purge = newPurge([{ kind: "tag", tag: "a" }]);
    const before = open({ events: 1_000, bytes: 1_000_000 });
    for (let count = 0; count < 100; count++) before.append<PurgeEvent>(purge);
    const after = open(SHORT);
    expect([after.vector, log.length()]).toEqual([before.vector, 101]);
    after.append<PurgeEvent>(purge);
    expect(log.length()).toBeLessThanOrEqual(SHORT.events);
    expect(open(SHORT).purges.verdict(purgeTarget("https://site.test/", ["a"]), {})).toBe("hard");
  });

  test("is cut by its bytes as well", async () => {
    const network = await met(THREE, 1, { events: 1_000, bytes: 4_000 });
    await purgeMany(network, ["weur"], 60);
    for (const region of THREE) expect(network.site(region).log.bytes()).toBeLessThanOrEqual(4_000);
  });

  test("keeps replaced hubs, drains and members after their events are dropped", async () => {
    const network = await met(THREE, 1, SHORT);
    network.loseDisk("apac");
    await network.run(SETTLING);
    await network.finish(network.hub("weur").drain({ v: 1, region: "enam", drained: true, by: "tester" }));
    await network.run(SETTLING);
    const before = network.hub("weur").state();
    await purgeMany(network, THREE, 90);
    await network.run(SETTLING);
    for (const region of THREE) {
      network.restart(region);
      const { members, drained, joined } = network.hub(region).state();
      expect(members.map(({ hub }) => hub).sort()).toEqual(before.members.map(({ hub }) => hub).sort());
      expect({ drained, joined }).toEqual({ drained: ["enam"], joined: true });
    }
    receiptOf(await network.purge("apac"));
  });

  test("keeps each hub's last event, however long the others' are", () => {
    expect(dropUpTo({}, { "weur.aaaa": 1, "enam.aaaa": 1 }, 0)).toEqual({});
    expect(dropUpTo({}, { "weur.aaaa": 101, "enam.aaaa": 1 }, 50)).toEqual({ "weur.aaaa": 50 });
    expect(dropUpTo({}, { "weur.aaaa": 120, "enam.aaaa": 1 }, 50)).toEqual({ "weur.aaaa": 90 });
    expect(dropUpTo({ "weur.aaaa": 90 }, { "weur.aaaa": 100 }, 100)).toEqual({ "weur.aaaa": 95 });
    expect(dropUpTo({ "weur.aaaa": 90 }, { "weur.aaaa": 100 }, 0)).toEqual({ "weur.aaaa": 99 });
  });
});

describe("a purge whose event is gone", () => {
  test("is reported as forgotten, not as unknown", async () => {
    const network = await met(THREE, 1, SHORT);
    const [first] = (await purgeMany(network, ["weur"], 30)) as [Dot];
    for (const region of THREE) {
      const pending = network.hub(region).receipt(first, { wait: "applied", timeoutSeconds: 1 });
      expect(refusalOf(await network.finish(pending)).code).toBe("purge-forgotten");
    }
    const never = { hub: first.hub, counter: 1_000 };
    const pending = network.hub("weur").receipt(never, { wait: "accepted", timeoutSeconds: 0 });
    expect(refusalOf(await network.finish(pending)).code).toBe("no-such-purge");
  });

  test("still becomes applied and complete for waiting clients", async () => {
    const network = await met(THREE, 1, { events: 6, bytes: 1_000_000 });
    await network.sync("apac", 0);
    shard(network, "apac", 0).isResponding = false;
    const waiting = network.startPurge("weur", { wait: "complete", timeoutSeconds: 30 });
    await network.run(300);
    await purgeMany(network, ["weur", "enam"], 30);
    const receipt = receiptOf(await network.finish(waiting));
    expect(network.site("weur").log.find(dotOf(receipt))).toBeUndefined();
    expect(receipt.state).toBe("complete");
    const late = receipt.regions.find(({ region }) => region === "apac")?.appliedAt ?? 0;
    expect(late - receipt.acceptedAt).toBeGreaterThan(LEASES_EXPIRE_AFTER - 300);
  });
});

/** One region's hub is cut off while the others purge. Returns what its shard then considers invalid and valid. */
async function away(purges: number, seed = 1) {
  const network = await met(FOUR, seed, SHORT);
  await network.sync("apac", 0);
  const seen = shard(network, "apac", 0).purges.vector;
  network.isolate("apac");
  const dots = await purgeMany(network, ["weur", "enam"], purges);
  await network.run(SETTLING);
  network.isolate("apac", false);
  await network.run(SETTLING);
  expect(network.isIdle).toBe(true);
  await network.sync("apac", 0);
  const { vector } = network.hub("weur").state();
  expect(network.hub("apac").state().vector).toEqual(vector);
  return { network, seen, dots, vector, purged: shard(network, "apac", 0).purges };
}

describe("a hub that was away", () => {
  test("for longer than the other logs cover purges everything, reports it, and continues", async () => {
    const { network, seen, dots, vector, purged } = await away(60);
    expect(purged.verdict(PAGE, seen)).toBe("hard");
    expect(purged.verdict(PAGE, vector)).toBe("alive");
    for (const [index, dot] of dots.entries()) {
      const target = purgeTarget("https://site.test/", [`tag-${index}`]);
      expect(purged.verdict(target, { ...vector, [dot.hub]: dot.counter - 1 })).toBe("hard");
    }
    const { emptied, joined } = network.hub("apac").state();
    expect({ by: FOUR.includes(emptied?.by as RegionId), joined }).toEqual({ by: true, joined: true });
    expect(network.notes).toHaveLength(1);
    expect(network.notes[0]).toMatchObject({ kind: "emptied", region: "apac" });
    receiptOf(await network.purge("apac"));
    network.restart("apac");
    expect(network.hub("apac").state().emptied).toEqual(emptied);
    expect(network.hub("weur").state().emptied).toBeUndefined();
  });

  test("for less gets the events it missed, and purges nothing else", async () => {
    const { network, seen, purged } = await away(8);
    expect(purged.verdict(PAGE, seen)).toBe("alive");
    expect(network.notes).toEqual([]);
    expect(network.hub("apac").state().emptied).toBeUndefined();
  });

  test("notifies its shards at once that everything is purged", async () => {
    const network = await met(FOUR, 1, SHORT);
    network.isolate("apac");
    await purgeMany(network, ["weur", "enam"], 60);
    await network.run(20_000);
    await network.sync("apac", 0);
    const { vector } = shard(network, "apac", 0).purges;
    network.isolate("apac", false);
    // The shard learns only what its hub pushes.
    for (let waited = 0; waited < GOSSIP_REPAIR_MAX_MILLIS * 2 && network.notes.length === 0; waited += 50) {
      if (waited % 2_000 === 0) await network.sync("apac", 0);
      await network.run(50);
    }
    await network.run(20);
    expect(shard(network, "apac", 0).purges.verdict(PAGE, vector)).toBe("hard");
  });

  test("counts events from a base as new, so none of them is complete at once", async () => {
    const network = await met(FOUR, 1, SHORT);
    network.isolate("apac");
    const [first] = (await purgeMany(network, ["weur", "enam"], 60)) as [Dot];
    await network.run(20_000);
    network.isolate("apac", false);
    for (const index of [0, 1]) shard(network, "apac", index).isResponding = false;
    while (network.notes.length === 0) await network.run(10);
    const pending = network.hub("apac").await({ v: 1, dots: [first], timeoutMillis: millis(0) });
    const [state] = (await network.finish(pending)).states;
    expect(state?.held).toBe(true);
    expect(state?.completeIn).toBeGreaterThan(LIMITS.leaseMillis);
    // From this moment on, the purge is on the hub's disk.
    expect(onDisk(network, "apac").purges.verdict(PAGE, {})).toBe("hard");
  });

  test("notifies its shards and joins again because of the base alone, if no event follows", async () => {
    const network = await met(FOUR, 1, SHORT);
    await network.sync("apac", 0);
    await network.sync("apac", 1);
    shard(network, "apac", 1).isResponding = false;
    const { hub, vector } = network.hub("apac").state();
    const logged = { v: 1, at: 5, region: "oc" } as const;
    const events = [
      { ...logged, kind: "join", dot: { hub: "oc.zzzz", counter: 1 }, replaces: [] },
      { ...logged, kind: "join", dot: { hub: "apac.zzzz", counter: 1 }, region: "apac", replaces: [] },
    ];
    const lost = { "oc.zzzz": 2, "apac.zzzz": 1 };
    const base = { vector: lost, events, replaced: [] };
    const request = { v: 1, from: "oc.zzzz", region: "oc", regions: "oc", vector: lost, base, events: [] };
    network.hub("apac").exchange(messages.exchange.parse(request));
    await network.run(10);
    expect(shard(network, "apac", 0).purges.verdict(PAGE, vector)).toBe("hard");
    const dots = [{ hub: "oc.zzzz", counter: 1 }];
    const pending = network.hub("apac").await({ v: 1, dots, timeoutMillis: millis(0) });
    expect((await network.finish(pending)).states).toMatchObject([{ held: true, waitingFor: [1] }]);
    await network.run(LEASES_EXPIRE_AFTER);
    const later = network.hub("apac").await({ v: 1, dots, timeoutMillis: millis(0) });
    const [state] = (await network.finish(later)).states;
    expect(state?.appliedAt).toBeGreaterThan(network.now - 100);
    expect(onDisk(network, "apac").replaced).toContain("apac.zzzz");
    expect(network.hub("apac").state().vector[hub]).toBe((vector[hub] ?? 0) + 1);
  });

  test("and lost its disk meanwhile is a new member, and accepts purges", async () => {
    const network = await met(FOUR, 1, SHORT);
    const old = network.hub("apac").state().hub;
    network.kill("apac");
    network.site("apac").log.wipe();
    await purgeMany(network, ["weur", "enam"], 60);
    network.start("apac");
    await network.run(SETTLING);
    receiptOf(await network.purge("apac"));
    await network.run(SETTLING);
    for (const region of FOUR) {
      const { members, vector } = network.hub(region).state();
      expect(members.map(({ hub }) => hub)).not.toContain(old);
      expect(vector).toEqual(network.hub("weur").state().vector);
    }
  });

  test("and has an old copy of its log is detected, even if no hub has the lost events", async () => {
    const network = await met(FOUR, 1, SHORT);
    await purgeMany(network, ["apac"], 5);
    const backup = network.site("apac").log.snapshot();
    const lost = await purgeMany(network, ["apac"], 5);
    network.kill("apac");
    await purgeMany(network, ["weur", "enam"], 90);
    network.site("apac").log.restore(backup);
    const old = network.hub("apac").state().hub;
    network.start("apac");
    const outcome = await network.purge("apac");
    if (outcome.kind === "receipt") expect(lost.map(formatDot)).not.toContain(outcome.receipt.id);
    await network.run(SETTLING);
    expect(network.hub("apac").state().hub).not.toBe(old);
    const { vector } = network.hub("weur").state();
    for (const region of FOUR) expect(network.hub(region).state().vector).toEqual(vector);
  });

  test("and continued an old copy beyond its lost events is detected by the last of them", async () => {
    const network = await met(FOUR, 1, SHORT);
    await purgeMany(network, ["apac"], 5);
    await network.run(SETTLING);
    const backup = network.site("apac").log.snapshot();
    const lost = await purgeMany(network, ["apac"], 4);
    network.kill("apac");
    await purgeMany(network, ["weur", "enam"], 90);
    await network.run(SETTLING);
    // The others still have only the last of the lost events.
    expect(lost.map((dot) => network.site("weur").log.find(dot) !== undefined)).toEqual([false, false, false, true]);
    network.site("apac").log.restore(backup);
    network.start("apac");
    const old = network.hub("apac").state().hub;
    network.isolate("apac");
    for (let count = 0; count < 8; count++) void network.startPurge("apac", { idempotencyKey: `again-${count}` });
    await network.run(5_000);
    network.isolate("apac", false);
    await network.run(SETTLING);
    expect(network.hub("apac").state().hub).not.toBe(old);
  });
});

test("two halves of a partitioned network that compact their logs have the same state after it heals", async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const network = await met(FOUR, seed, SHORT);
    network.split(["enam", "weur"], ["apac", "oc"]);
    const dots = [
      ...(await purgeMany(network, ["enam", "weur"], 50)),
      ...(await purgeMany(network, ["oc", "apac"], 50)),
    ];
    network.cut.clear();
    await network.run(2 * SETTLING);
    const { vector } = network.hub("weur").state();
    for (const region of FOUR) {
      expect(network.hub(region).state().vector, `seed ${seed}`).toEqual(vector);
      expectCondemned(onDisk(network, region).purges, dots, vector);
      expect(network.hub(region).state().emptied, `seed ${seed}`).toBeDefined();
    }
    expect(network.isIdle, `seed ${seed}`).toBe(true);
  }
});

/**
 * Each dot is a purge of some tag of `purgeMany`. It must invalidate entries with that tag that were fetched just
 * before.
 */
function expectCondemned(purges: PurgeSet, dots: readonly Dot[], vector: Vector): void {
  for (const dot of dots) {
    expect(covers(vector, dot)).toBe(true);
    const tags = Array.from({ length: 50 }, (_, index) => `tag-${index}`);
    expect(purges.verdict(purgeTarget("https://site.test/", tags), { ...vector, [dot.hub]: dot.counter - 1 })).toBe(
      "hard",
    );
  }
}

test("the settle time of a purge also applies in a region that got only a base", async () => {
  const network = await met(FOUR, 1, SHORT);
  network.isolate("apac");
  receiptOf(await network.purge("weur", { settleSeconds: 600 }));
  await purgeMany(network, ["weur", "enam"], 60);
  network.isolate("apac", false);
  await network.run(SETTLING);
  const now = epochMillis(network.now);
  const delta = await network.finish(network.hub("apac").sync({ v: 1, shard: 1, isolate: "a", vector: {} }));
  const purges = new PurgeSet();
  purges.merge(delta, now);
  expect(purges.settles(PAGE, now, { etag: undefined, lastModified: undefined })).toBeDefined();
});

test("hubs that lose messages, disks and links while compacting have the same state in the end", {
  timeout: 60_000,
}, async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const regions = NINE.slice(0, 3 + (seed % 3));
    const network = await met(regions, seed, { events: 8 + (seed % 9), bytes: 1_000_000 });
    const any = (): RegionId => regions[Math.floor(network.random() * regions.length)] as RegionId;
    const acknowledged: Dot[] = [];
    network.faults.loss = 0.2;
    network.faults.repetition = 0.2;
    let disks = 1;
    for (let step = 0; step < 60; step++) {
      const region = any();
      const chance = network.random();
      if (!network.site(region).up) network.start(region);
      else if (chance < 0.08) network.kill(region);
      else if (chance < 0.1 && disks-- > 0) {
        network.kill(region);
        network.site(region).log.wipe();
      } else if (chance < 0.18) network.isolate(region, network.random() < 0.5);
      else if (chance < 0.2) void network.hub(region).drain({ v: 1, region: any(), drained: true, by: "tester" });
      else if (chance < 0.3) await network.sync(region, 0);
      else {
        const { life } = network.site(region);
        void network.startPurge(region, { ...tagged(step % 50), wait: "accepted" }).then((outcome) => {
          if (outcome.kind === "receipt" && network.site(region).life === life)
            acknowledged.push(dotOf(outcome.receipt));
        });
      }
      await network.run(network.random() * 400);
    }
    network.heal();
    await network.run(2 * SETTLING);
    const first = network.hub(regions[0] as RegionId).state();
    for (const region of regions) {
      const { vector, drained, members } = network.hub(region).state();
      const hubs = (of: typeof members): string[] => of.map(({ hub }) => hub).sort();
      expect({ vector, drained, hubs: hubs(members) }, `seed ${seed}`).toEqual({
        vector: first.vector,
        drained: first.drained,
        hubs: hubs(first.members),
      });
      const disk = onDisk(network, region);
      expectCondemned(disk.purges, acknowledged, vector);
      expect(disk.replaced, `seed ${seed}`).toEqual(onDisk(network, regions[0] as RegionId).replaced);
      expect(network.site(region).log.length()).toBeLessThanOrEqual(8 + (seed % 9) + Object.keys(vector).length);
      expect(network.hub(region).state().joined, `seed ${seed}`).toBe(true);
    }
    expect(network.isIdle, `seed ${seed}`).toBe(true);
  }
});

describe("the date of a dropped purge", () => {
  const FIRST = purgeTarget("https://site.test/", ["tag-0"]);
  const NO_VERSION = { etag: undefined, lastModified: undefined };

  /** A log with a purge in each second from 1 to 40, and a way to restart its hub a day later. */
  function compacted(): { readonly log: MemoryLog; readonly restarted: () => Ledger } {
    const log = new MemoryLog();
    let now = 0;
    const ports = { log, now: () => epochMillis(now), random: () => 0 };
    const ledger = new Ledger(ports, "weur", SHORT);
    for (let index = 0; index < 40; index++) {
      now += 1_000;
      ledger.append<PurgeEvent>(newPurge(tagged(index).scopes));
    }
    expect(log.find({ hub: ledger.hub, counter: 2 })).toBeUndefined();
    now = 86_400_000;
    return { log, restarted: () => new Ledger(ports, "weur", SHORT) };
  }

  test("survives a restart", () => {
    expect(compacted().restarted().purges.purgedAt(FIRST, {}, NO_VERSION)).toBe(1_000);
  });

  test("is that of the base, if an earlier release wrote it without dates", () => {
    const { log, restarted } = compacted();
    const base = log.base() ?? expect.unreachable();
    log.compact({ ...base, records: base.records.map(({ at: _, ...record }) => record) });
    expect(restarted().purges.purgedAt(FIRST, {}, NO_VERSION)).toBe(base.at);
  });

  test("is when the hub learned of it, if the hub never had it", () => {
    const { restarted } = compacted();
    restarted().receiveBase({ vector: { "enam.away01": 9 }, events: [], replaced: [] }, "enam");
    expect(restarted().purges.purgedAt(PAGE, {}, NO_VERSION)).toBe(86_400_000);
  });

  test("is the latest of the purges with which a full purge set has folded it", () => {
    const small = new PurgeSet(undefined, { records: 30, bytes: 1_000_000 });
    small.merge(compacted().restarted().purges.deltaSince({}), epochMillis(86_400_000));
    const folded = 40 - small.records.filter(({ scope }) => scope.kind === "tag").length;
    expect(folded).toBeGreaterThan(1);
    expect(small.purgedAt(FIRST, {}, NO_VERSION)).toBe(folded * 1_000);
  });
});
