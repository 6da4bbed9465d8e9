// Where a shard sends a miss: to the origin's shields in order, or to the origin itself. The origin's shields are enam
// and then weur. The network is a fake, which records each call.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../../../config/runtime/units.ts";
import { ShieldClient, type ShieldPorts } from "../../../../edge/shard/upstream/shield-client.ts";
import { FAILURES, SHIELD_FAILURES } from "../../../../edge/tier/failures.ts";
import type { ShardReply, UpstreamFailure, UpstreamRequest } from "../../../../edge/tier/tier.ts";
import type { RequestContext } from "../../../../edge/tier/wire.ts";
import { ShardWorld } from "../../../fixtures/shard-world.ts";
import { validConfig } from "../../request/arrival.ts";

const CONFIG = {
  origins: { shop: { url: "http://origin.test", shield: ["enam", "weur"] } },
  regions: { enam: {}, weur: {}, apac: {} },
  routes: [{ name: "pages", origin: "shop" }],
} as const;
/** What the fake origin returns. The client passes on any result, so a failure with its own code is enough. */
const FROM_ORIGIN: UpstreamFailure = { kind: "failure", status: 502, code: "origin", detail: "", proxyError: "" };
const FROM_SHIELD = { kind: "response", status: 200, headers: [], body: { kind: "none" }, timings: {} } as const;
const RESPONSE: ShardReply = { kind: "response", response: FROM_SHIELD };
const LOST: ShardReply = { kind: "lost" };
const BEHIND: ShardReply = { kind: "behind", vector: { weur: 6 } };

/** The request that a shard sends upstream for a miss. */
async function miss(context: Partial<RequestContext> = {}): Promise<UpstreamRequest> {
  const world = new ShardWorld();
  void world.send("/a");
  const { request } = await world.only();
  return { ...request, context: { ...request.context, route: "pages", ...context } };
}

/** A shard in `region`. `reply` gives the result of each call to a shield, which is numbered from 0. */
function shardIn(region: RegionId, reply: (call: number) => ShardReply, ports: Partial<ShieldPorts> = {}) {
  const config = validConfig(CONFIG);
  const calls: string[] = [];
  const contexts: RequestContext[] = [];
  const client = new ShieldClient({
    config,
    region,
    shard: 0,
    now: () => epochMillis(0),
    deltaSince: (since) => ({ v: 1, vector: { weur: 7 }, since, records: [] }),
    isAlive: async () => true,
    request: async (to, { context }) => {
      calls.push(to.region);
      return reply(contexts.push(context) - 1);
    },
    apply: async (to, { since }) => {
      calls.push(`purges after ${since?.weur} to ${to.region}`);
      return "applied";
    },
    origin: async ({ context }) => {
      calls.push("origin");
      contexts.push(context);
      return FROM_ORIGIN;
    },
    ...ports,
  });
  return { client, calls, contexts };
}

describe("a miss", () => {
  test("goes to the first shield, with the purges that the shard knows", async () => {
    const { client, calls, contexts } = shardIn("apac", () => RESPONSE);
    expect(await client.fetch({ ...(await miss()), vector: { weur: 7 } })).toBe(FROM_SHIELD);
    expect(calls).toEqual(["enam"]);
    expect(contexts).toMatchObject([{ tier: "shield", vector: { weur: 7 } }]);
  });

  test("has only the rest of its budget for a second attempt", async () => {
    const now = () => epochMillis(calls.length * 1_000);
    const { client, calls, contexts } = shardIn("apac", (call) => (call === 0 ? BEHIND : RESPONSE), { now });
    await client.fetch(await miss({ budgetMillis: millis(9_000) }));
    expect(contexts.map(({ budgetMillis }) => budgetMillis)).toEqual([9_000, 7_000]);
  });

  test("goes straight to the origin in the first shield's own region", async () => {
    const { client, calls } = shardIn("enam", () => RESPONSE);
    expect(await client.fetch(await miss())).toBe(FROM_ORIGIN);
    expect(calls).toEqual(["origin"]);
  });

  test("that another region sent to this shield goes to no further shield", async () => {
    const { client, calls } = shardIn("weur", () => RESPONSE);
    await client.fetch(await miss({ tier: "shield" }));
    expect(calls).toEqual(["origin"]);
  });

  test("bypasses the shields while they may have missed an invalidation of its URL", async () => {
    const { client, calls } = shardIn("apac", () => RESPONSE, { isUnshielded: () => true });
    await client.fetch(await miss());
    expect(calls).toEqual(["origin"]);
  });

  test("that only copies a response from a shield never reaches the origin", async () => {
    const { client, calls } = shardIn("apac", () => LOST);
    expect(await client.fetch(await miss({ isWarming: true }))).toBe(FAILURES.heldBack);
    expect(calls).toEqual(["enam", "weur"]);
  });
});

describe("failover", () => {
  test("tries the second shield and then the origin, each with the time that is left", async () => {
    let now = 0;
    const lostAfterTwoSeconds = (): ShardReply => {
      now += 2_000;
      return LOST;
    };
    const { client, calls, contexts } = shardIn("apac", lostAfterTwoSeconds, { now: () => epochMillis(now) });
    await client.fetch(await miss({ budgetMillis: millis(10_000) }));
    expect(calls).toEqual(["enam", "weur", "origin"]);
    expect(contexts.map(({ budgetMillis }) => budgetMillis)).toEqual([10_000, 8_000, 6_000]);
  });

  test("lets only the first fetch wait for a lost shield, and the second after its return uses it again", async () => {
    const request = await miss();
    let now = 0;
    const requestedAt: number[] = [];
    const lost = (): ShardReply => {
      requestedAt.push(now);
      return LOST;
    };
    const { client } = shardIn("weur", lost, { now: () => epochMillis(now), isAlive: async () => now >= 600_000 });
    for (; now <= 620_000; now += 20_000) await client.fetch(request);
    expect(requestedAt).toEqual([0, 620_000]);
  });

  test("does not pass an overloaded shield's load on to the origin", async () => {
    const { client, calls } = shardIn("apac", () => ({ kind: "overloaded" }));
    expect(await client.fetch(await miss())).toBe(SHIELD_FAILURES.overloaded);
    expect(calls).toEqual(["enam"]);
  });
});

describe("a shield that lacks purges", () => {
  test("gets them, and then the request again", async () => {
    const { client, calls } = shardIn("apac", (call) => (call === 0 ? BEHIND : RESPONSE));
    expect(await client.fetch(await miss())).toBe(FROM_SHIELD);
    expect(calls).toEqual(["enam", "purges after 6 to enam", "enam"]);
  });

  test("gets the request only twice, and the fetch then fails", async () => {
    const { client, contexts } = shardIn("apac", () => BEHIND);
    expect(await client.fetch(await miss())).toBe(SHIELD_FAILURES.behind);
    expect(contexts).toHaveLength(2);
  });

  test("is skipped if the purges cannot be delivered", async () => {
    const { client, calls } = shardIn("apac", (call) => (call === 0 ? BEHIND : RESPONSE), {
      apply: async () => "failed",
    });
    expect(await client.fetch(await miss())).toBe(FROM_SHIELD);
    expect(calls).toEqual(["enam", "weur"]);
  });
});
