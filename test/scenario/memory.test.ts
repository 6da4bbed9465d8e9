// Everything that can grow in an isolate grows to its limit at the same time: stored responses, purges, rates, copies
// at the edge, arriving bodies, encoders and waiting requests. The platform resets an isolate beyond 128 MB.

import { afterEach, expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { sharesOf } from "../../config/runtime/platform/memory-budget.ts";
import { MiB } from "../../config/runtime/units.ts";
import { BODY_MEMORY_BYTES } from "../../edge/body/memory-pool.ts";
import { REQUEST_BYTES } from "../../edge/shard/shard.ts";
import { type Isolate, startIsolate } from "./memory/isolate.node.ts";

const PLATFORM_BYTES = 128_000_000;
const BUDGET = LIMITS.memoryMiB.default * MiB;
const SHARES = sharesOf(LIMITS.memoryMiB.default);

/** Requests that take three quarters of the memory for flights and entries. Bodies take what they can of the rest. */
const WAITING = Math.floor((0.75 * (SHARES.flights + SHARES.entries)) / REQUEST_BYTES);

/** A sample may collect the garbage. Samples at fixed times would leave a busy machine no time for the downloads. */
const SAMPLED_EVERY_BYTES = 16 * MiB;

/** While a hundred bodies move, their garbage makes even the least of five readings of the heap vary by 4 MiB. */
const READINGS_AT_THE_LIMITS = 25;

let isolate: Isolate | undefined;
afterEach(() => isolate?.stop());

const numbered = (kind: string, count: number): string[] =>
  Array.from({ length: count }, (_, number) => `/${kind}/${number}`);

/** 5,000 URLs, so five such purges are more than a purge set keeps apart. */
const purgeOf = (shop: number) => ({
  v: 1,
  scopes: Array.from({ length: 5_000 }, (_, number) => ({
    kind: "url",
    url: `https://www.shop-${shop}.example/products/${number}`,
  })),
  severity: "hard",
  by: "test",
  settleSeconds: 600,
  wait: "applied",
  timeoutSeconds: 5,
});

test.each([4, 12])(
  "with %i shards, an isolate that has reached all limits stays within its budget, and within 128 MB",
  async (shards) => {
    isolate = await startIsolate(shards);
    // The budget does not include the code, most of which V8 compiles for the first requests.
    const first = numbered("object", 20);
    expect(await isolate.get(first)).toBe(first.length);
    const empty = await isolate.liveBytes();
    expect(await isolate.get(["/fill"])).toBe(1);
    for (let shop = 0; shop < 5; shop += 1) expect(await isolate.post("/hub/purges", purgeOf(shop))).toBe(200);
    const objects = numbered("object", 1_500);
    expect(await isolate.get(objects)).toBe(objects.length);
    const stored = await isolate.liveBytes();
    expect(stored - empty).toBeGreaterThan(SHARES.entries + 16 * MiB);
    expect(stored - empty).toBeLessThan(BUDGET - SHARES.flights - SHARES.encoders);

    isolate.leaveOpen(numbered("nothing", WAITING));
    while ((await isolate.flightBytes()) < WAITING * REQUEST_BYTES);
    await isolate.leaveOpen(numbered("text", 16), "Accept-Encoding: br\r\n");
    await isolate.leaveOpen(numbered("body", 100));
    // The encoders' memory is outside the heap.
    const all = (await isolate.liveBytes(empty + BUDGET - SHARES.encoders, READINGS_AT_THE_LIMITS)) + SHARES.encoders;
    expect(await isolate.flightBytes()).toBeGreaterThan(0.9 * (SHARES.flights + SHARES.entries));
    expect(all - empty, `${all} bytes, and ${empty} when empty`).toBeLessThan(BUDGET);
    expect(all).toBeLessThan(PLATFORM_BYTES);

    isolate.closeOpen();
    while ((await isolate.get(["/object/0"])) === 0);
  },
  300_000,
);

test("250 clients that request large files and read nothing leave an isolate within its budget", async () => {
  isolate = await startIsolate(4);
  expect(await isolate.get(numbered("object", 20))).toBe(20);
  const empty = await isolate.liveBytes();
  void isolate.leaveOpen(numbered("body", 250));
  // A sample collects the garbage, which holds the downloads up. So sampling begins once the bodies exceed their share.
  while ((await isolate.flightBytes()) <= SHARES.flights);
  let max = 0;
  for (let sample = 0; sample < 10; sample += 1) max = Math.max(max, await isolate.liveBytes());
  expect(max - empty).toBeLessThan(BUDGET);
  isolate.closeOpen();
  await expect.poll(isolate.flightBytes).toBe(0);
}, 300_000);

test("250 clients that read nothing from the data centre's store hold bounded memory, and return it when they leave", async () => {
  isolate = await startIsolate(4);
  expect(await isolate.get(numbered("object", 20))).toBe(20);
  for (let round = 0; round < 3; round += 1) expect(await isolate.get(["/film/1"])).toBe(1);
  const before = await isolate.liveBytes();
  // The first clients use up the memory for bodies. Their reservations last a minute, and all 250 can take longer.
  await isolate.leaveOpen(Array(24).fill("/film/1"), "", isolate.host);
  expect(await isolate.flightBytes()).toBeGreaterThan(BODY_MEMORY_BYTES / 2);
  await isolate.leaveOpen(Array(226).fill("/film/1"), "", isolate.host);
  // A segment for each of them would be 250 MiB.
  for (let sample = 0; sample < 2; sample += 1) expect((await isolate.liveBytes()) - before).toBeLessThan(64 * MiB);
  // The others stream from the shards.
  expect(await isolate.flightBytes()).toBeLessThanOrEqual(2 * BODY_MEMORY_BYTES);
  isolate.closeOpen();
  await expect.poll(isolate.flightBytes).toBe(0);
}, 300_000);

test("sixteen downloads of 40 MiB at once leave an isolate within its budget: fetched, stored and near", async () => {
  const running = await startIsolate(4);
  isolate = running;
  expect(await running.get(numbered("object", 20))).toBe(20);
  const empty = await running.liveBytes();
  for (const round of ["fetched", "stored", "near"]) {
    const samples: Promise<number>[] = [];
    let received = 0;
    const sample = (count: number): void => {
      received += count;
      if (received > samples.length * SAMPLED_EVERY_BYTES) samples.push(running.liveBytes(empty + BUDGET));
    };
    expect(await running.get(numbered("film", 16), sample), round).toBe(16);
    expect(Math.max(...(await Promise.all(samples))) - empty, round).toBeLessThan(BUDGET);
  }
}, 600_000);
