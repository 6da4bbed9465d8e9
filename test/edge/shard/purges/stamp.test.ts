// The stamp of a response to the tier below. A tier raises it once it has checked the response against its purges. So a
// tier that has folded old purges into one of everything can still store the response. Compared with a set that knows
// every single purge, raising the stamp never changes a verdict.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import type { PurgeEvent, Scope } from "../../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../../control-plane/purge/purge-target.ts";
import { covers, coversAll, type Vector } from "../../../../control-plane/purge/vector.ts";
import { stampFor } from "../../../../edge/shard/purges/stamp.ts";
import type { TierRequest } from "../../../../edge/tier/tier.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "../steps.ts";

const FRESH = { "cache-control": "max-age=600", "cache-tag": "shoes" };

/** A shard whose next tier is a shield. `shield.requests` has the requests to the origin. */
function tiers(): { readonly shard: ShardWorld; readonly shield: ShardWorld } {
  const shield = new ShardWorld();
  const shard = new ShardWorld();
  shard.upstream = async (request) => {
    const context = { ...request.context, tier: "shield" as const, vector: request.vector };
    const response = await shield.shard.handle({ ...request, context } satisfies TierRequest);
    if (!("status" in response)) throw new Error("the shield is behind");
    const { status, headers, body, meta } = response;
    const at = shard.now;
    return { kind: "response", status, headers, body, meta, requestAt: at, responseAt: at, timings: {} };
  };
  return { shard, shield };
}

/** Both tiers know the same purges. The shard's hub has folded them into one purge of everything. */
function fold({ shard, shield }: ReturnType<typeof tiers>): void {
  const { vector } = shield.hub;
  shard.hub.merge({ v: 1, vector, records: [{ scope: { kind: "everything" }, soft: {}, hard: vector }] });
  shield.push();
  shard.push();
}

async function both({ shard, shield }: ReturnType<typeof tiers>, path: string): Promise<string> {
  const pending = shard.send(path);
  for (const call of await settled(shield)) call.respond(200, FRESH, "page");
  const response = await pending;
  return `${await textOf(response)} ${statusOf(response)}`;
}

async function settled(shield: ShardWorld): Promise<ShardWorld["requests"]> {
  await shield.settle();
  return shield.requests.splice(0);
}

describe("a shard that knows old purges only as a purge of everything", () => {
  test("gets its shield's entry and stores it, without another origin request", async () => {
    const world = tiers();
    expect(await both(world, "/page")).toContain("page");
    world.shield.purge({ kind: "tag", tag: "hats" });
    fold(world);
    const response = await world.shard.send("/page");
    expect(response.status).toBe(200);
    expect(await textOf(response)).toBe("page");
    expect(world.shield.requests).toHaveLength(0);
    expect(statusOf(await world.shard.send("/page"))).toContain("hit");
  });

  test("does not get an entry that one of the folded purges invalidated", async () => {
    const world = tiers();
    await both(world, "/page");
    world.shield.purge({ kind: "tag", tag: "shoes" });
    fold(world);
    const response = world.shard.send("/page");
    const [call, ...more] = await settled(world.shield);
    expect(more).toHaveLength(0);
    call?.respond(200, FRESH, "new");
    expect(await textOf(await response)).toBe("new");
    expect(statusOf(await world.shard.send("/page"))).toContain("hit");
  });

  test("stores a response that its shield only relayed, like any other", async () => {
    const world = tiers();
    world.shield.purge({ kind: "tag", tag: "hats" });
    const early = world.shield.send("/none", {}, { tier: "shield" });
    const [call] = await settled(world.shield);
    world.shield.purge({ kind: "tag", tag: "caps" });
    fold(world);
    const late = world.shard.send("/none");
    expect(await settled(world.shield)).toHaveLength(0);
    call?.respond(503, { "cache-control": "max-age=0" }, "sorry");
    await world.shield.settle();
    expect([(await early).status, (await late).status]).toEqual([503, 503]);
  });
});

test("an edge gets the original stamp, because it stores nothing", async () => {
  const world = new ShardWorld();
  await fetchWith(world, "/page", FRESH, "page");
  const vector = pushPurge(world, { kind: "tag", tag: "hats" });
  expect((await world.send("/page", {}, { vector })).meta.seen).toEqual({});
  const shielded = await world.send("/page", {}, { vector, tier: "shield" });
  expect(shielded.meta.seen).toEqual(vector);
});

const HUBS = ["weur.aaaa", "enam.bbbb"] as const;
const scopes: readonly Scope[] = [
  { kind: "tag", tag: "a" },
  { kind: "tag", tag: "b" },
  { kind: "url", url: "https://h/1" },
  { kind: "host", host: "h" },
  { kind: "everything" },
];
const targets = [purgeTarget("https://h/1", ["a"]), purgeTarget("https://h/2", ["b"]), purgeTarget("https://i/1", [])];
const histories = fc.array(
  fc.record({
    hub: fc.constantFrom(...HUBS),
    scope: fc.constantFrom(...scopes),
    severity: fc.constantFrom("soft", "hard"),
  }),
  { maxLength: 12 },
);
const vectors = fc.record({ [HUBS[0]]: fc.nat(8), [HUBS[1]]: fc.nat(8) });

function eventsOf(history: readonly { hub: string; scope: Scope; severity: "soft" | "hard" }[]): PurgeEvent[] {
  const counters = new Map<string, number>();
  return history.map(({ hub, scope, severity }) => {
    const counter = (counters.get(hub) ?? 0) + 1;
    counters.set(hub, counter);
    const dot = { hub, counter };
    return {
      v: 1,
      kind: "purge",
      dot,
      at: epochMillis(0),
      severity,
      scopes: [scope],
      by: "test",
      requestDigest: "",
    } as const;
  });
}
function setOf(events: readonly PurgeEvent[], records: number): PurgeSet {
  const set = new PurgeSet(undefined, { records, bytes: 1_000_000 });
  for (const event of events) set.apply(event);
  return set;
}
const beyond = (set: PurgeSet, vector: Vector): boolean => !coversAll(set.vector, vector);

describe("a raised stamp", () => {
  test("gives the same verdict as the original one in every set that knows each purge, however the checking tier's set was folded", async () => {
    await fc.assert(
      fc.property(
        histories,
        fc.nat(12),
        fc.integer({ min: 1, max: 4 }),
        vectors,
        vectors,
        (history, known, records, seen, requested) => {
          const events = eventsOf(history);
          const shieldPurges = setOf(events.slice(0, known), records);
          const exact = setOf(events, 1_000);
          for (const target of targets) {
            const raised = stampFor({ tier: "shield", vector: requested }, shieldPurges, target, seen);
            expect(coversAll(raised, seen)).toBe(true);
            expect(exact.verdict(target, raised)).toBe(exact.verdict(target, seen));
          }
        },
      ),
      { numRuns: 2_000 },
    );
  });

  test("is alive for a tier that knows all purges only as folded, if it is alive for the checking tier", async () => {
    await fc.assert(
      fc.property(histories, vectors, (history, seen) => {
        const shieldPurges = setOf(eventsOf(history), 1_000);
        const { vector } = shieldPurges;
        const shardPurges = new PurgeSet();
        shardPurges.merge({ v: 1, vector, records: [{ scope: { kind: "everything" }, soft: {}, hard: vector }] });
        for (const target of targets) {
          const raised = stampFor({ tier: "shield", vector }, shieldPurges, target, seen);
          if (shieldPurges.verdict(target, seen) === "alive") expect(shardPurges.verdict(target, raised)).toBe("alive");
          else expect(raised).toEqual(seen);
        }
      }),
      { numRuns: 1_000 },
    );
  });

  test("covers nothing that the checking tier does not know without gaps", async () => {
    await fc.assert(
      fc.property(histories, vectors, vectors, (history, seen, requested) => {
        const shieldPurges = setOf(eventsOf(history), 1_000);
        for (const target of targets) {
          const raised = stampFor({ tier: "shield", vector: requested }, shieldPurges, target, seen);
          if (beyond(shieldPurges, requested)) expect(raised).toEqual(seen);
          for (const hub of HUBS) {
            const dot = { hub, counter: raised[hub] ?? 0 };
            expect(covers(seen, dot) || covers(shieldPurges.vector, dot)).toBe(true);
          }
        }
      }),
    );
  });
});
