// A busy isolate on virtual time, whose nearest region fails in different ways: how many clients notice, and for how
// long.

import { expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { VERY_SLOW_FOR_MILLIS } from "../../../edge/route/region-health.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import type { EdgePorts } from "../../../edge/serve/edge-ports.ts";
import { isAlive, reach } from "../../../edge/upstream/reach.worker.ts";
import { fetchFromRegions } from "../../fixtures/edge-ports.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";
import { VirtualTime } from "../../sim/scheduler.ts";
import { admittedOf } from "../request/arrival.ts";
import { shardHit } from "../tier/messages.ts";

const { config } = new ShardWorld({ ...CONFIG, regions: { weur: {}, eeur: {}, enam: {} } });
const USUAL = 20;
const EVERY = 20;

type State = "live" | "silent" | "closed" | "slow";

/** One isolate, with a client every 20 ms. weur is the nearest region, and responds after 20 ms. */
class BusyIsolate {
  readonly time = new VirtualTime();
  readonly clients: { readonly sentAt: number; readonly took: number; readonly region: RegionId | undefined }[] = [];
  weur: State = "live";
  /** Messages to weur, probes included. */
  messages = 0;
  readonly #now = (): EpochMillis => epochMillis(this.time.now + 1_000_000);
  readonly #after: After = (delay, act) => this.time.at(delay, act);
  readonly #edge = new EdgeIsolate(this.#now);

  readonly #ports: Partial<EdgePorts> = {
    isAlive: ({ region }) => isAlive(this.#node(region), this.#after),
    fetchFromShard: async ({ region }, { context: { budgetMillis } }) => {
      const requestAt = this.#now();
      const call = { path: "/request", init: {}, budgetMillis, after: this.#after };
      const reached = await reach(() => this.#node(region), call);
      if (reached.kind === "unreachable") return { kind: "lost" };
      if (reached.kind !== "response") return { kind: "late" };
      return shardHit({ requestAt, responseAt: this.#now() }, { timings: { shard: millis(0) } });
    },
  };

  #node(region: RegionId) {
    return {
      fetch: (_url: string, { signal }: RequestInit = {}): Promise<Response> => {
        const state = region === "weur" ? this.weur : "live";
        if (region === "weur") this.messages += 1;
        if (state === "closed") return Promise.reject(new Error("connection refused"));
        return new Promise((resolve, reject) => {
          signal?.addEventListener("abort", () => reject(new Error("aborted")));
          if (state !== "silent") this.time.at(state === "slow" ? 2_000 : USUAL, () => resolve(new Response("")));
        });
      },
    };
  }

  /** Sends clients' requests for so many seconds. */
  async serve(seconds: number): Promise<void> {
    const until = this.time.now + seconds * 1_000;
    for (; this.time.now < until; await this.time.run(this.time.now + EVERY)) void this.#visit();
  }

  async #visit(): Promise<void> {
    const headers = new HeadersList();
    const admitted = admittedOf(config, "https://shop.example/a", { headers });
    const sentAt = this.time.now;
    const serving = { admitted, method: "GET", headers, requestId: "r", arrivedAt: this.#now() };
    const reply = await fetchFromRegions(this.#edge, serving, this.#ports);
    const region = reply.kind === "response" ? reply.region : undefined;
    this.clients.push({ sentAt, took: this.time.now - sentAt, region });
  }

  /** Clients since an instant that waited for longer than two usual responses take. */
  delayed(since = 0) {
    return this.clients.filter(({ sentAt, took }) => sentAt >= since && took > 2 * USUAL);
  }
}

test.each([
  // For two seconds, nobody knows yet that the region is dead.
  { weur: "silent", noticedFor: 2_000, longest: 2_000 },
  { weur: "closed", noticedFor: 0, longest: 0 },
  // A slow region is left once its responses have stayed slow. That is checked once for each round trip.
  { weur: "slow", noticedFor: 2_000 + 2_000 * Math.ceil(VERY_SLOW_FOR_MILLIS / 2_000), longest: 2_000 },
] as const)(
  "if a region becomes $weur, few clients notice, each for two seconds at most, and none gets an error",
  async (case_) => {
    const isolate = new BusyIsolate();
    await isolate.serve(5);
    expect(isolate.delayed()).toEqual([]);
    isolate.weur = case_.weur;
    await isolate.serve(60);
    const delayed = isolate.delayed();
    expect(Math.max(0, ...delayed.map(({ took }) => took))).toBeLessThanOrEqual(case_.longest + 2 * USUAL);
    // Afterwards one client tries a slow region after each pause of 5, 10 and 20 seconds, and none tries a lost one.
    expect(isolate.delayed(5_000 + case_.noticedFor + 2 * EVERY).length).toBeLessThanOrEqual(
      case_.weur === "slow" ? 3 : 0,
    );
    expect(isolate.clients.length).toBeGreaterThan((65 * 1_000 - 2_000) / EVERY);
    expect(isolate.clients.filter(({ region }) => region === undefined)).toEqual([]);
  },
);

test("a region that is back has all its clients again within a second, and an idle isolate sends no probes", async () => {
  const isolate = new BusyIsolate();
  isolate.weur = "silent";
  await isolate.serve(60);
  // The last clients' requests end.
  await isolate.time.run(isolate.time.now + 5_000);
  isolate.weur = "live";
  const { messages } = isolate;
  await isolate.time.run(isolate.time.now + 3_600_000);
  expect(isolate.messages).toBe(messages);
  const back = isolate.time.now;
  await isolate.serve(2);
  const last = isolate.clients.filter(({ sentAt }) => sentAt >= back + 1_000);
  expect(new Set(last.map(({ region }) => region))).toEqual(new Set(["weur"]));
});
