// An operator can see that a cache is too small, and a cache that fits reports no evictions. A region's shards share
// one isolate here, as in every local run.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { KiB, MiB } from "../../config/runtime/units.ts";
import { cacheRowsOf } from "../../control-plane/api/observe/cache-sizes.ts";
import { statsSchema } from "../../control-plane/api/schemas.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";

const POLL = { timeout: 20_000, interval: 200 };
const FILE_BYTES = 512 * KiB;
const NONE = { evictedFresh: 0, evictedExpired: 0, refused: 0 };

let origin: PlainOrigin;
let stateFolder: string;
let frontDoor: Awaited<ReturnType<typeof freeFrontDoor>>;
let cdn: Running;

/** `memoryMiB: 48` leaves 10 MiB for responses. */
function start(policy: { readonly eviction?: "lru" } = {}): Promise<Running> {
  const routes = [{ name: "all", origin: "site", sameForAll: true, edgeCache: "never" as const }];
  const sizes = { memoryMiB: 48, shelfMiB: 4, ...policy };
  const input = { origins: { site: { url: origin.url } }, regions: { weur: { shards: 2 } }, routes, ...sizes };
  return startCdn({ regions: ["weur"], frontDoor, stateFolder, input });
}

beforeAll(async () => {
  origin = await startPlainOrigin();
  const headers = { "cache-control": "public, max-age=3600", "content-type": "image/jpeg", "cache-tag": "files" };
  for (let index = 0; index < 40; index += 1)
    origin.pages.set(`/${index}.jpg`, { body: Buffer.alloc(FILE_BYTES), headers });
  stateFolder = await mkdtemp(join(tmpdir(), "meridian-"));
  frontDoor = await freeFrontDoor();
  cdn = await start();
}, 120_000);

afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
  await rm(stateFolder, { recursive: true, force: true });
});

async function visitFiles(count: number, first = 0): Promise<void> {
  for (let index = 0; index < count; index += 1) await cdn.prime(`/${first + index}.jpg`);
}

async function report() {
  const [region] = statsSchema.parse((await cdn.api("/v1/stats")).json).regions;
  const [memory, disk] = cacheRowsOf("weur", region?.caches);
  return { entries: region?.entries, entryBytes: region?.entryBytes, shards: region?.caches?.shards, memory, disk };
}

test("a cache that fits shows its fill, and a purge or a POST is no eviction", async () => {
  await visitFiles(4);
  expect((await cdn.api("/v1/purges", { tags: ["files"], wait: "complete" })).status).toBeLessThan(300);
  await visitFiles(4);
  await cdn.visit("/0.jpg", undefined, { method: "POST" });
  // That file is not requested again: a POST may also clear it a moment after its response.
  await visitFiles(5, 1);
  await expect.poll(async () => (await report()).entries, POLL).toBe(5);
  const { memory, disk } = await report();
  expect([memory, disk]).toMatchObject([NONE, NONE]);
  expect(memory?.fill?.ratio).toBeCloseTo(0.25, 1);
  expect(disk?.fill?.capacityBytes).toBe(4 * MiB);
}, 60_000);

test("20 MiB of fresh files show that memory and disk are too small, and no gauge exceeds its capacity", async () => {
  await visitFiles(40);
  await visitFiles(40);
  const lost = async (): Promise<number> => {
    const { memory } = await report();
    return (memory?.evictedFresh ?? 0) + (memory?.refused ?? 0);
  };
  await expect.poll(lost, POLL).toBeGreaterThanOrEqual(40);
  const { memory, disk, entryBytes, shards = [] } = await report();
  expect([memory, disk]).toMatchObject(Array(2).fill({ verdict: "too small", evictedExpired: 0 }));
  expect(memory?.fill?.ratio).toBeGreaterThan(0.9);
  expect(entryBytes).toBeLessThanOrEqual(10 * MiB);
  expect(shards).toHaveLength(2);
  for (const cache of shards.flatMap((shard) => [shard.memory, shard.disk]))
    expect(cache?.usedBytes).toBeLessThanOrEqual(cache?.capacityBytes ?? 0);
}, 60_000);

test("after a restart, the disks' fill is known before any request", async () => {
  await cdn.end();
  cdn = await start();
  const { memory, disk } = await report();
  expect(memory?.fill).toBeUndefined();
  expect(disk?.fill?.ratio).toBeGreaterThan(0.7);
}, 120_000);

test("purged responses that give way to new ones are no evictions", async () => {
  await cdn.end();
  // With this policy, the victims are certainly the purged responses.
  cdn = await start({ eviction: "lru" });
  await visitFiles(15);
  await cdn.api("/v1/purges", { tags: ["files"], wait: "complete" });
  await visitFiles(15, 20);
  // A small response that is stored last shows that all counts have arrived.
  origin.pages.set("/last.jpg", { body: Buffer.alloc(1), headers: { "cache-control": "public, max-age=3600" } });
  const hasLast = async (): Promise<boolean> => {
    await cdn.visit("/last.jpg");
    return ((await report()).entryBytes ?? 0) % FILE_BYTES === 1;
  };
  await expect.poll(hasLast, POLL).toBe(true);
  const { memory, entries } = await report();
  expect(entries).toBeLessThan(30);
  expect(memory).toMatchObject(NONE);
}, 120_000);
