// Hubs on a network that delays, loses, repeats, reorders and cuts, in virtual time: acknowledged purges are never
// lost, dots are never reused, all hubs have the same events in the end, and then all are idle. A failing seed is in
// the message.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { GOSSIP_REPAIR_FIRST_MILLIS, GOSSIP_REPAIR_MAX_MILLIS } from "../../../control-plane/hub/gossip/fan-out.ts";
import type { PurgeOutcome } from "../../../control-plane/hub/hub.ts";
import { messages } from "../../../control-plane/hub/messages.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { coversAll, type Dot, formatDot } from "../../../control-plane/purge/vector.ts";
import { dotOf, holders, met, NINE, receiptOf, refusalOf, shard, THREE } from "./hub-world.ts";
import { Network, SETTLING } from "./network.ts";

describe("a purge", () => {
  test("reaches every hub and every shard in use, and its receipt has the times", async () => {
    const network = await met(NINE);
    for (const region of NINE) await network.sync(region, 0);
    const receipt = receiptOf(await network.purge("oc", { wait: "applied" }));
    expect(receipt).toMatchObject({ state: "complete", hub: "oc", missing: [], by: "tester" });
    expect(receipt.regions.map((region) => region.region)).toEqual(NINE);
    expect(receipt.appliedAt).toBe(Math.max(...receipt.regions.map((region) => region.appliedAt as number)));
    for (const region of NINE) {
      expect(coversAll(shard(network, region, 0).purges.vector, { [dotOf(receipt).hub]: dotOf(receipt).counter })).toBe(
        true,
      );
    }
  });

  test("is applied everywhere one delay and two steps after it was logged, since it is pushed at once", async () => {
    const network = await met(NINE);
    network.delay = () => 100;
    for (const region of NINE) await network.sync(region, 0);
    const receipt = receiptOf(await network.purge("oc", { wait: "applied" }));
    expect((receipt.appliedAt as number) - receipt.acceptedAt).toBeLessThanOrEqual(100 + 4);
  });

  test("is never acknowledged before another hub has stored it", async () => {
    for (let seed = 1; seed <= 40; seed++) {
      const network = await met(THREE, seed);
      network.faults.loss = 0.4;
      network.faults.repetition = 0.2;
      const acknowledged: { readonly seen: number }[] = [];
      let responseCount = 0;
      for (const region of [...THREE, ...THREE]) {
        void network.startPurge(region).then((outcome) => {
          responseCount++;
          // Checked in the same step in which the hub responds.
          if (outcome.kind === "receipt") acknowledged.push({ seen: holders(network, dotOf(outcome.receipt)).length });
        });
      }
      await network.run(20_000);
      expect(responseCount, `seed ${seed}`).toBe(6);
      for (const { seen } of acknowledged) expect(seen, `seed ${seed}`).toBeGreaterThanOrEqual(2);
    }
  });

  test("is refused without a trace if its hub cannot write it, and accepted once there is space", async () => {
    const network = await met(THREE);
    const { log } = network.site("weur");
    const before = log.length();
    log.error = new Error("database or disk is full: SQLITE_FULL");
    const refusal = refusalOf(await network.purge("weur"));
    expect(refusal.code).toBe("storage-failed");
    expect(refusal.detail).toContain("free space");
    expect(refusal.id).toBeUndefined();
    expect(log.length()).toBe(before);
    log.error = undefined;
    const receipt = receiptOf(await network.purge("weur", { wait: "applied" }));
    expect(receipt).toMatchObject({ state: "complete", missing: [] });
    expect(log.length()).toBe(before + 1);
  });

  test("is acknowledged only once another hub can write it", async () => {
    const network = await met(THREE);
    const others = [network.site("enam").log, network.site("apac").log];
    for (const log of others) log.error = new Error("database or disk is full: SQLITE_FULL");
    const refusal = refusalOf(await network.purge("weur"));
    expect(refusal.code).toBe("not-durable");
    expect(refusal.detail).toContain("none could write to its log");
    for (const log of others) log.error = undefined;
    await network.run(SETTLING);
    expect(holders(network, dotOf(refusal))).toHaveLength(3);
  });

  test("is refused if no other hub can store it in time, but stays logged and spreads later", async () => {
    const network = await met(THREE);
    network.isolate("weur");
    const refusal = refusalOf(await network.purge("weur"));
    expect(refusal.code).toBe("not-durable");
    expect(holders(network, dotOf(refusal))).toEqual(["weur"]);
    network.isolate("weur", false);
    await network.run(SETTLING);
    expect(holders(network, dotOf(refusal))).toEqual(THREE);
  });

  test("needs no other hub if only one region is configured", async () => {
    const network = await met(["me"]);
    expect(receiptOf(await network.purge("me", { wait: "complete" })).state).toBe("complete");
    expect(network.isIdle).toBe(true);
  });

  test("is accepted and held in regions of any name", async () => {
    for (const region of REGION_IDS) {
      const network = await met([region, ...THREE.filter((other) => other !== region)]);
      const receipt = receiptOf(await network.purge(region, { wait: "complete" }));
      expect(receipt.state, region).toBe("complete");
      expect(holders(network, dotOf(receipt)), region).toContain(region);
    }
  });

  test("survives the loss of the accepting hub and its disk right after it was acknowledged", async () => {
    for (let seed = 1; seed <= 25; seed++) {
      const network = await met(THREE, seed);
      network.cut.add("weur>apac");
      const dot = dotOf(receiptOf(await network.purge("weur")));
      network.kill("weur");
      network.isolate("weur");
      await network.run(SETTLING);
      expect(network.site("enam").log.find(dot), `seed ${seed}`).toBeDefined();
      expect(network.site("apac").log.find(dot), `seed ${seed}`).toBeDefined();
    }
  });

  test("counts each scope once", async () => {
    const network = await met(THREE);
    const scopes = [{ kind: "tag", tag: "a" }, { kind: "tag", tag: "a" }, { kind: "everything" }] as const;
    expect(receiptOf(await network.purge("weur", { scopes })).scopes).toEqual([
      { kind: "tag", tag: "a" },
      { kind: "everything" },
    ]);
  });
});

describe("an idempotency key", () => {
  const scopes = [{ kind: "tag", tag: "same" }] as const;

  test("returns the same receipt from any hub, right after the first response", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const network = await met(NINE, seed);
      network.delay = () => 5 + network.random() * 295;
      const first = receiptOf(await network.purge("weur", { scopes, idempotencyKey: "k" }));
      for (const region of ["oc", "weur", "me"] as const) {
        const again = receiptOf(await network.purge(region, { scopes, idempotencyKey: "k" }));
        expect(again.id, `seed ${seed} at ${region}`).toBe(first.id);
      }
    }
  });

  test("does so even while one region is lost", async () => {
    const network = await met(NINE);
    const first = receiptOf(await network.purge("weur", { scopes, idempotencyKey: "k" }));
    network.kill("weur");
    expect(receiptOf(await network.purge("oc", { scopes, idempotencyKey: "k" })).id).toBe(first.id);
  });

  test("finds a purge that an earlier release logged with another digest and spelling", async () => {
    const network = await met(THREE);
    const purge = (url: string) => network.purge("weur", { scopes: [{ kind: "url", url }], idempotencyKey: "k" });
    const first = receiptOf(await purge("https://a.example/[1]"));
    expect(receiptOf(await purge("https://a.example/%5B1%5D")).id).toBe(first.id);
    expect(refusalOf(await purge("https://a.example/%5B2%5D")).code).toBe("idempotency-conflict");
  });

  test("of a purge that spares immutable files does not stand for one that removes them", async () => {
    const network = await met(THREE);
    const command = { scopes: [{ kind: "everything" }], idempotencyKey: "k" } as const;
    const first = receiptOf(await network.purge("weur", { ...command, keepImmutable: true }));
    const again = receiptOf(await network.purge("apac", { ...command, keepImmutable: true }));
    expect(again).toMatchObject({ id: first.id, keepImmutable: true });
    expect(refusalOf(await network.purge("apac", command)).code).toBe("idempotency-conflict");
  });

  test("is a conflict if used for another purge, and the refusal names the first", async () => {
    const network = await met(THREE);
    const first = receiptOf(await network.purge("weur", { scopes, idempotencyKey: "k" }));
    const refusal = refusalOf(await network.purge("apac", { scopes, severity: "soft", idempotencyKey: "k" }));
    expect(refusal).toMatchObject({ code: "idempotency-conflict", id: first.id });
    const another = receiptOf(await network.purge("apac", { scopes, idempotencyKey: "k", by: "somebody else" }));
    expect(another.id).not.toBe(first.id);
  });

  test.each([[THREE], [["weur"] satisfies RegionId[]]])(
    "makes one purge of two concurrent requests, with regions %j",
    async (regions) => {
      const network = await met(regions);
      const command = { scopes, idempotencyKey: "k" };
      const both = [network.startPurge("weur", command), network.startPurge("weur", command)];
      const [one, other] = await network.finish(Promise.all(both));
      expect(receiptOf(one as PurgeOutcome).id).toBe(receiptOf(other as PurgeOutcome).id);
      expect((await network.finish(network.hub("weur").list({ limit: 5 }))).purges).toHaveLength(1);
    },
  );

  test("finds a purge that was refused as not durable, and makes it durable", async () => {
    const network = await met(THREE);
    network.isolate("weur");
    const refusal = refusalOf(await network.purge("weur", { scopes, idempotencyKey: "k" }));
    network.isolate("weur", false);
    expect(receiptOf(await network.purge("weur", { scopes, idempotencyKey: "k" })).id).toBe(refusal.id);
  });
});

describe("a hub", () => {
  test("loses nothing when killed, and accepts purges as soon as it is restarted", async () => {
    const network = await met(THREE);
    const before = dotOf(receiptOf(await network.purge("weur")));
    const { hub } = network.hub("weur").state();
    network.kill("weur");
    const missed = dotOf(receiptOf(await network.purge("enam")));
    network.start("weur");
    const state = network.hub("weur").state();
    expect(state).toMatchObject({ hub, joined: true });
    expect(coversAll(state.vector, { [before.hub]: before.counter })).toBe(true);
    const next = dotOf(receiptOf(await network.purge("weur")));
    expect(next).toEqual({ hub, counter: before.counter + 1 });
    await network.run(SETTLING);
    expect(network.site("weur").log.find(missed)).toBeDefined();
  });

  test("sends nothing after a restart if all hubs are up to date", async () => {
    const network = await met(NINE);
    receiptOf(await network.purge("weur"));
    await network.run(SETTLING);
    network.kill("weur");
    network.delivered.clear();
    network.start("weur");
    await network.run(SETTLING);
    expect(network.delivered.size).toBe(0);
  });

  test("still accepts purges after a new, unreachable region is configured", async () => {
    const network = new Network([...THREE, "oc"]);
    network.kill("oc");
    for (const region of THREE) network.start(region, THREE);
    await network.run(SETTLING);
    expect(network.hub("weur").state().joined).toBe(true);
    for (const region of THREE) network.start(region, [...THREE, "oc"]);
    expect(receiptOf(await network.purge("weur")).missing).toContain("oc");
  });

  test("forwards an event of a later version intact, and treats it as a purge of everything", async () => {
    const network = await met(THREE);
    await network.sync("apac", 0);
    const dot = { hub: "oc.zzzz", counter: 1 };
    const later = { v: 2, kind: "fence", dot, at: 5, depth: { of: ["field"] } };
    const request = { v: 1, from: "oc.zzzz", region: "oc", regions: "oc", vector: { "oc.zzzz": 1 }, events: [later] };
    network.hub("weur").exchange(messages.exchange.parse(request));
    await network.run(SETTLING);
    expect(network.site("apac").log.find(dot)).toEqual(later);
    await network.sync("apac", 0);
    expect(shard(network, "apac", 0).purges.verdict(purgeTarget("https://h/", []), {})).toBe("hard");
  });

  test("becomes a new member after losing its disk, recovers all events, and never reuses a dot", async () => {
    const network = await met(THREE);
    const before = dotOf(receiptOf(await network.purge("weur")));
    await network.run(SETTLING);
    network.kill("weur");
    network.site("weur").log.wipe();
    // Because of its clock, the order of the incarnations is unknown.
    network.skew.set("weur", -500_000);
    network.start("weur");
    await network.run(SETTLING);
    const state = network.hub("weur").state();
    expect(state.hub).not.toBe(before.hub);
    expect(state.joined).toBe(true);
    expect(coversAll(state.vector, { [before.hub]: before.counter })).toBe(true);
    for (const region of THREE) {
      const members = network.hub(region).state().members;
      expect(members.find((member) => member.region === "weur")?.hub).toBe(state.hub);
    }
    expect(dotOf(receiptOf(await network.purge("weur"))).hub).toBe(state.hub);
  });

  test("begins a new log if its disk was restored from an old copy, and loses no acknowledged purge", async () => {
    const network = await met(THREE);
    receiptOf(await network.purge("weur"));
    await network.run(SETTLING);
    const backup = network.site("weur").log.snapshot();
    const later = dotOf(receiptOf(await network.purge("weur", { scopes: [{ kind: "tag", tag: "later" }] })));
    await network.run(SETTLING);
    network.kill("weur");
    network.site("weur").log.restore(backup);
    network.start("weur");
    // Otherwise this purge would get a dot that already identifies another one.
    const outcome = await network.purge("weur", { scopes: [{ kind: "tag", tag: "another" }] });
    if (outcome.kind === "receipt") expect(outcome.receipt.id).not.toBe(formatDot(later));
    await network.run(SETTLING);
    expect(network.hub("weur").state().hub).not.toBe(later.hub);
    for (const region of THREE) {
      expect(network.site(region).log.find(later)).toMatchObject({ scopes: [{ kind: "tag", tag: "later" }] });
    }
  });

  test("detects an old copy of its log at the first exchange, before it assigns a dot", async () => {
    const network = await met(THREE);
    const backup = network.site("weur").log.snapshot();
    const later = dotOf(receiptOf(await network.purge("weur")));
    await network.run(SETTLING);
    network.kill("weur");
    network.site("weur").log.restore(backup);
    network.start("weur");
    await network.sync("weur", 0);
    expect(network.hub("weur").state().hub).not.toBe(later.hub);
    await network.run(SETTLING);
    expect(network.site("weur").log.find(later)).toBeDefined();
  });

  test("refuses purges while new, until other hubs have responded", async () => {
    const network = new Network(THREE);
    network.isolate("weur");
    expect(refusalOf(await network.purge("weur")).code).toBe("not-joined");
    await network.run(SETTLING);
    expect(refusalOf(await network.purge("weur")).code).toBe("not-joined");
    network.isolate("weur", false);
    await network.run(SETTLING);
    expect(receiptOf(await network.purge("weur")).state).toBe("accepted");
  });

  test("joins when the first purge arrives", async () => {
    const network = new Network(NINE);
    expect(receiptOf(await network.purge("weur")).state).toBe("accepted");
  });

  test("sends nothing, writes nothing and sets no alarm while idle, once its heartbeat has ended", async () => {
    const network = await met(NINE);
    for (const region of NINE) await network.sync(region, 0);
    receiptOf(await network.purge("oc", { wait: "applied" }));
    await network.run(SETTLING);
    expect(network.isIdle).toBe(true);
    const writes = NINE.map((region) => network.site(region).log.writes);
    const delivered = new Map(network.delivered);
    await network.run(24 * 3_600_000);
    expect(NINE.map((region) => network.site(region).log.writes)).toEqual(writes);
    expect(network.delivered).toEqual(delivered);
  });

  test("queries one other hub, not all, once a purge has settled: nine hubs need far fewer than 81 messages", async () => {
    const network = await met(NINE);
    network.delivered.clear();
    receiptOf(await network.purge("oc"));
    await network.run(SETTLING);
    expect(network.delivered.get("exchange")).toBeLessThanOrEqual(3 * NINE.length);
  });

  test("retries a lost hub with growing pauses, and reaches it when it is back", async () => {
    const network = await met(THREE);
    network.kill("apac");
    const dot = dotOf(receiptOf(await network.purge("weur")));
    const hour = 3_600_000;
    network.delivered.clear();
    const before = network.site("weur").log.writes;
    await network.run(hour);
    expect(network.site("weur").log.writes - before).toBeLessThanOrEqual(hour / (GOSSIP_REPAIR_MAX_MILLIS / 2) + 20);
    network.start("apac");
    await network.run(SETTLING);
    expect(network.site("apac").log.find(dot)).toBeDefined();
    expect(network.isIdle).toBe(true);
  });
});

describe("hubs between which messages are lost, repeated, reordered and cut", () => {
  test("have the same events in the end, even if some were killed meanwhile", async () => {
    for (let seed = 1; seed <= 30; seed++) {
      const regions = NINE.slice(0, 3 + (seed % 3));
      const network = await met(regions, seed);
      const any = (): RegionId => regions[Math.floor(network.random() * regions.length)] as RegionId;
      const acknowledged: Dot[] = [];
      network.faults.loss = 0.2;
      network.faults.repetition = 0.2;
      for (let step = 0; step < 25; step++) {
        const region = any();
        const chance = network.random();
        if (!network.site(region).up) network.start(region);
        else if (chance < 0.12) network.kill(region);
        else if (chance < 0.2) network.isolate(region, network.random() < 0.5);
        else {
          const { life } = network.site(region);
          void network.startPurge(region, { wait: "applied", timeoutSeconds: 2 }).then((outcome) => {
            if (outcome.kind === "receipt" && network.site(region).life === life)
              acknowledged.push(dotOf(outcome.receipt));
          });
        }
        await network.run(network.random() * 800);
      }
      network.heal();
      await network.run(SETTLING);
      const [first, ...rest] = network.vectors();
      for (const vector of rest) expect(vector, `seed ${seed}`).toEqual(first);
      for (const dot of acknowledged) expect(holders(network, dot), `seed ${seed}`).toEqual(regions);
      expect(network.isIdle, `seed ${seed}`).toBe(true);
    }
  });

  test("repair reordered events by their responses alone", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const network = await met(["enam", "weur"], seed);
      network.delay = () => 5 + network.random() * 200;
      for (let count = 0; count < 5; count++) {
        void network.startPurge("weur");
        await network.run(10);
      }
      // Earlier than the first repair.
      await network.run(GOSSIP_REPAIR_FIRST_MILLIS / 2 - 100);
      const [one, other] = network.vectors();
      expect(one, `seed ${seed}`).toEqual(other);
    }
  });

  test("agree on the drained regions after conflicting concurrent decisions", async () => {
    for (let seed = 1; seed <= 15; seed++) {
      const network = await met(THREE, seed);
      const drain = (at: RegionId, drained: boolean) =>
        network.hub(at).drain({ v: 1, region: "apac", drained, by: "tester" });
      const both = [drain("enam", true), drain("weur", false)];
      await network.finish(Promise.all(both));
      await network.run(SETTLING);
      const states = THREE.map((region) => network.hub(region).state().drained.join());
      expect(new Set(states).size, `seed ${seed}`).toBe(1);
      await network.finish(drain("apac", true));
      await network.run(SETTLING);
      for (const region of THREE) expect(network.hub(region).state().drained).toEqual(["apac"]);
    }
  });

  test("notify shards in use of a drain at once", async () => {
    const network = await met(THREE);
    await network.sync("weur", 0);
    await network.finish(network.hub("enam").drain({ v: 1, region: "apac", drained: true, by: "tester" }));
    await network.run(500);
    expect(shard(network, "weur", 0).drained).toEqual(["apac"]);
  });
});
