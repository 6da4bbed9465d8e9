// The whole way of the counts, with the deployed script on virtual time: each request is counted once, and no object
// stays billed for it.

import { beforeAll, expect, test } from "vitest";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { MeterTotals } from "../../config/runtime/metrics/counters.ts";
import { type StartIsolate, scriptOf } from "./isolate.node.ts";
import { Run } from "./run.node.ts";

const REGIONS: readonly RegionId[] = ["wnam", "weur", "apac"];

let start: StartIsolate;
beforeAll(async () => {
  start = await scriptOf();
});

/** Client requests that all meters have counted. */
async function counted(run: Run): Promise<number> {
  let sum = 0;
  for (const region of REGIONS) {
    const { totals } = (await run.platform.look(`meter:${region}`, "/totals")) as MeterTotals;
    for (const [key, value] of Object.entries(totals.counters))
      if (key.startsWith("meridian_requests_total|")) sum += value;
  }
  return sum;
}

test.each([
  ["often", 40, 3_600_000],
  ["rarely", 0.2, 0],
])(
  "every request is counted once when clients send requests %s, and then only the heartbeat is billed, and only hubs wake by themselves",
  async (_, rate, warmFor) => {
    const run = new Run({ start, isolates: 10 }, { regions: REGIONS, shards: 2, rate, hits: 0.5 });
    await run.clients(150);
    await run.pass(60_000);
    expect(run.failed).toBe(0);
    expect(run.platform.awake.filter((name) => !name.startsWith("hub:"))).toEqual([]);
    run.forget();
    // For an hour after a shard has needed a fetcher, it calls that fetcher at each heartbeat.
    await run.pass(warmFor);
    expect(run.usage.requests.shield).toBeLessThanOrEqual(run.usage.requests.touch);
    expect(run.usage.activeMillis.shard).toBeLessThanOrEqual(25 * run.usage.requests.touch);
    run.forget();
    await run.pass(600_000);
    const { shard, hub, meter } = run.usage.activeMillis;
    // Shards are awake only for the millisecond in which they respond to the heartbeat, once a minute.
    const { touch } = run.usage.requests;
    expect(touch).toBeLessThanOrEqual(10 * 2 * REGIONS.length);
    expect([shard, meter]).toEqual([touch, 0]);
    expect(hub).toBeLessThan(0.01 * 600_000);
    expect(await counted(run)).toBe(150);
  },
);

test("the history of an idle site is deleted after a day, and then no meter wakes again", async () => {
  const run = new Run({ start, isolates: 1 }, { regions: ["weur"], shards: 1, rate: 5, hits: 0 });
  for (let quarter = 0; quarter < 3; quarter += 1) {
    await run.clients(2);
    await run.pass(900_000);
  }
  const stored = (): string => run.platform.storedIn("meter:weur");
  await run.pass(23 * 3_600_000);
  expect(stored().match(/"paths":\{"/g)).toHaveLength(3);
  await run.pass(3_600_000);
  expect(stored()).not.toMatch(/quarter|"paths":\{"/);
  run.forget();
  await run.pass(3_600_000);
  expect(run.usage.activeMillis.meter).toBe(0);
});

test("a client that disconnects delays no counts of others, although nobody knows whether its request brought some", async () => {
  const run = new Run({ start, isolates: 1 }, { regions: REGIONS, shards: 4, rate: 5, hits: 0 });
  await run.clients(10);
  await run.pass(2_000);
  await run.leavingClient(30);
  await run.clients(1);
  await run.pass(60_000);
  expect(await counted(run)).toBe(11);
});

test("a busy edge serves most requests for popular objects, although each shard has an isolate of its own", async () => {
  const run = new Run({ start, isolates: 1 }, { regions: ["weur"], shards: 4, rate: 50, hits: 1 });
  await run.fillCaches();
  await run.clients(500);
  run.forget();
  await run.clients(500);
  expect(run.usage.requests.shard).toBeLessThan(50);
  expect(run.usage.requests.lease).toBeLessThan(25);
});

test("a shard that serves only hits is billed for a small part of the time", async () => {
  const run = new Run({ start, isolates: 15 }, { regions: ["weur"], shards: 1, rate: 3, hits: 1 });
  await run.fillCaches();
  const { now } = run.time;
  await run.clients(100);
  expect(run.usage.activeMillis.shard / (run.time.now - now)).toBeLessThan(0.15);
});
