// The store on the Cache API returns only what was put under the same name, and a broken cache costs little time. The
// cache is a fake, and time is set by hand.

import { describe, expect, it } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { epochMillis, MiB, millis } from "../../../config/runtime/units.ts";
import { MemoryPool } from "../../../edge/body/memory-pool.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { STORE_SEGMENTS } from "../../../edge/segments/near-segments.ts";
import {
  dataCentreStore,
  STORE_CALLS,
  STORE_TRANSIT_BYTES,
  type StoreOutcome,
} from "../../../edge/store/cache-api-store.worker.ts";
import type { DataCentreStore } from "../../../edge/store/data-centre-store.ts";
import { STORE_FAILURES, StoreHealth } from "../../../edge/store/store-health.ts";

const HOUR = millis(3_600_000);
const RECORD = { head: "\ufeffa héad", body: new TextEncoder().encode("a secret page") };
const DEPLOYED = { CLUSTER_KEY: "k".repeat(43), VERSION: { id: "one" } };
const never = () => new Promise<never>(() => undefined);

function dataCentre() {
  const stored = new Map<string, { bytes: Uint8Array; headers: Headers }>();
  const timers = new Set<() => void>();
  const state = { time: 1_000_000, held: 0, matches: 0, puts: 0 };
  const outcomes: StoreOutcome[] = [];
  const cache = {
    async match(url: string): Promise<Response | undefined> {
      const one = stored.get(url);
      return one && new Response(one.bytes, { headers: one.headers });
    },
    async put(url: string, response: Response): Promise<void> {
      stored.set(url, { bytes: await response.bytes(), headers: response.headers });
    },
    delete: async (url: string) => stored.delete(url),
  };
  const counted = {
    match(url: string) {
      state.matches += 1;
      return cache.match(url);
    },
    put(url: string, response: Response) {
      state.puts += 1;
      return cache.put(url, response);
    },
    delete: cache.delete,
  };
  const memory = () =>
    new MemoryPool(STORE_TRANSIT_BYTES, HOUR, (bytes) => {
      state.held += bytes;
    });
  const isolate = {
    open: async () => counted as unknown as Cache,
    now: () => epochMillis(state.time),
    after(_delay: number, act: () => void) {
      timers.add(act);
      return () => void timers.delete(act);
    },
    health: new StoreHealth(),
    reading: memory(),
    writing: memory(),
  };
  const request = (env: object = DEPLOYED, dataCentre?: string) =>
    dataCentreStore(
      env as Environment,
      { host: "www.example.com", dataCentre, count: (outcome) => outcomes.push(outcome) },
      isolate,
    ) as DataCentreStore;
  const expire = () => [...timers].map((act) => act());
  return { stored, state, outcomes, cache, isolate, timers, request, expire };
}

describe("a record in the Cache API", () => {
  it("is found by another request, until it is deleted", async () => {
    const { request, state, timers } = dataCentre();
    await request().put("a", RECORD, HOUR);
    expect(await request().get("a")).toEqual(RECORD);
    await request().delete("a");
    expect(await request().get("a")).toBeUndefined();
    expect([state.held, timers.size]).toEqual([0, 0]);
  });

  it("shows neither its name nor its content, and lies on the site's host", async () => {
    const { request, stored } = dataCentre();
    await request().put("/page", RECORD, HOUR);
    const [[url, { bytes, headers }]] = [...stored] as [[string, { bytes: Uint8Array; headers: Headers }]];
    expect(url).toMatch(/^https:\/\/www\.example\.com\/\.meridian-store\/[\w-]{43}$/);
    expect(Buffer.from(bytes).includes("secret")).toBe(false);
    expect(headers.get("cache-control")).toBe("max-age=3600");
  });

  it.each([
    ["version", { ...DEPLOYED, VERSION: { id: "two" } }, undefined],
    ["cluster key", { ...DEPLOYED, CLUSTER_KEY: "l".repeat(43) }, undefined],
    ["emulated data centre", DEPLOYED, "GRU"],
  ])("is not found with another %s", async (_what, env, name) => {
    const { request } = dataCentre();
    await request().put("a", RECORD, HOUR);
    expect(await request(env, name).get("a")).toBeUndefined();
  });

  it("is not used by a script that does not know its version", () => {
    expect(dataCentre().request({ CLUSTER_KEY: DEPLOYED.CLUSTER_KEY })).toBeUndefined();
  });

  it("is refused under another name, with any byte changed, and cut off anywhere", async () => {
    const { request, stored, isolate, outcomes } = dataCentre();
    await request().put("a", RECORD, HOUR);
    await request().put("b", RECORD, HOUR);
    const [a, b] = [...stored.values()] as [{ bytes: Uint8Array }, { bytes: Uint8Array }];
    const whole = a.bytes;
    const changed = [...whole].map((byte, at) => whole.with(at, byte ^ 1));
    for (const bytes of [b.bytes, ...changed, ...changed.map((_one, at) => whole.slice(0, at))]) {
      a.bytes = bytes;
      isolate.health = new StoreHealth();
      expect(await request().get("a")).toBeUndefined();
      expect(outcomes.at(-1)).not.toMatch(/skipped|absent/);
    }
  });

  it.each(["", "-1", "1.5", "many", `${2 ** 40}`])("is not read if its size is given as '%s'", async (size) => {
    const { request, stored, outcomes } = dataCentre();
    await request().put("a", RECORD, HOUR);
    for (const { headers } of stored.values()) headers.set("meridian-record-bytes", size);
    expect([await request().get("a"), outcomes.at(-1)]).toEqual([undefined, "invalid"]);
  });
});

describe("a broken Cache API", () => {
  it("costs a request one deadline and one connection, however many records it wants", async () => {
    const { request, cache, state, expire } = dataCentre();
    cache.match = never;
    const store = request();
    const reads = Promise.all(["a", "b", "c", "d"].map((name) => store.get(name)));
    await expect.poll(() => state.matches).toBe(1);
    expire();
    expect([...(await reads), await store.get("e")]).toEqual(Array(5).fill(undefined));
    expect(state.matches).toBe(1);
  });

  it("costs a deadline if a body stalls, and no memory afterwards", async () => {
    const { request, cache, state, expire, outcomes } = dataCentre();
    cache.match = async () =>
      new Response(new ReadableStream({ type: "bytes" }), { headers: { "meridian-record-bytes": "100" } });
    const read = request().get("a");
    await expect.poll(() => state.held).toBeGreaterThan(0);
    expire();
    expect([await read, outcomes, state.held]).toEqual([undefined, ["late"], 0]);
  });

  it("is left alone after repeated failures, until a trial request succeeds", async () => {
    const { request, cache, state } = dataCentre();
    await request().put("a", RECORD, HOUR);
    const { match } = cache;
    const readOften = async () => {
      for (let round = 0; round < 20; round++) await request().get("a");
      await request().put("b", RECORD, HOUR);
    };
    cache.match = () => Promise.reject(new Error("internal error"));
    await readOften();
    expect(state).toMatchObject({ matches: STORE_FAILURES, puts: 1 });
    state.time += EDGE_LIMITS.storePauseMillis;
    await readOften();
    expect(state).toMatchObject({ matches: STORE_FAILURES + 1, puts: 1 });
    cache.match = match;
    state.time += EDGE_LIMITS.storePauseMillis;
    await readOften();
    expect(state).toMatchObject({ matches: STORE_FAILURES + 21, puts: 2 });
  });

  it("is left alone if every other read fails", async () => {
    const { request, cache, state } = dataCentre();
    cache.match = () => (state.matches % 2 === 0 ? Promise.resolve(undefined) : Promise.reject(new Error("no")));
    for (let round = 0; round < 100; round++) await request().get("a");
    expect(state.matches).toBeLessThan(20);
  });

  it("holds a bounded number of bytes while writes hang", async () => {
    const { request, cache, state, outcomes } = dataCentre();
    cache.put = never;
    const body = new Uint8Array(MiB);
    for (let index = 0; index < 100; index++) void request().put(`${index}`, { head: "", body }, HOUR);
    await expect.poll(() => state.puts + outcomes.length).toBe(100);
    expect(state.puts * 2 * MiB).toBeLessThanOrEqual(STORE_TRANSIT_BYTES);
  });
});

describe("the platform's 1,000 calls for a request", () => {
  it("are not exceeded, and other requests keep the store", async () => {
    const { request, state, stored, outcomes } = dataCentre();
    const download = request();
    for (let segment = 0; segment < 510; segment++) {
      await download.get(`${segment}`);
      await download.put(`${segment}`, RECORD, HOUR);
    }
    await download.delete("0");
    expect([state.matches + state.puts, stored.size]).toEqual([STORE_CALLS, STORE_CALLS / 2]);
    expect(new Set(outcomes)).toEqual(new Set(["absent", "written", "skipped"]));
    expect(await request().get("0")).toEqual(RECORD);
  });

  it("suffice to read and write each segment of a response, its head and its list", () => {
    expect(2 * STORE_SEGMENTS + 10).toBeLessThanOrEqual(STORE_CALLS);
  });
});
