// When a shard writes to its disk: a failed write resets the shard, which breaks off the responses that it is sending.

import { expect, test } from "vitest";
import { epochMillis, MiB, millis } from "../../../config/runtime/units.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import { ShardUsage } from "../../../edge/shard/cache-usage.ts";
import { DISK_CACHE_SEGMENT_BURST } from "../../../edge/shard/disk-cache/disk-cache.ts";
import {
  DISK_CACHE_AFTER_MILLIS,
  DISK_CACHE_PAUSE_MILLIS,
  DiskCacheShell,
} from "../../../edge/shard/disk-cache/disk-cache.worker.ts";
import { Frequencies } from "../../../edge/shard/disk-cache/frequencies.ts";
import { plainEntry } from "../../fixtures/plain-entry.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";

const [ROUTE] = new ShardWorld().config.routes;
if (ROUTE === undefined) throw new Error("no route");
const POLICY = policyOf(ROUTE, 3_600);
const SEGMENT = new Uint8Array(MiB);

/** A disk cache on a disk that counts, with a controlled clock. */
class Disk {
  rows = 0;
  transactions = 0;
  held = 0;
  timers: { readonly at: number; readonly act: () => void }[] = [];
  confirm: () => Promise<void> = async () => undefined;
  readonly #name = crypto.randomUUID();
  #now = epochMillis(1_000);
  #keys = 0;
  shell: DiskCacheShell = this.newInstance();

  newInstance(): DiskCacheShell {
    const exec = (statement: string): never[] => {
      if (statement.startsWith("INSERT")) this.rows += 1;
      return [];
    };
    const sync = (): Promise<void> => {
      this.transactions += 1;
      return this.confirm();
    };
    const storage = { sql: { exec, databaseSize: 0 }, sync };
    const ctx = { id: { name: this.#name }, storage, waitUntil: () => undefined };
    return new DiskCacheShell(ctx as unknown as DurableObjectState, 8, {
      now: () => this.#now,
      hold: (byteLength) => {
        this.held += byteLength;
      },
      frequencies: new Frequencies(),
      usage: new ShardUsage(this.#name, 0).disk,
      after: (delay, act) => {
        this.timers.push({ at: this.#now + delay, act });
        return () => undefined;
      },
    });
  }

  /** Offers entries with new keys. */
  offer(kind: "page" | "segment", count = 1, body: Uint8Array = kind === "page" ? new Uint8Array(3) : SEGMENT): void {
    for (let index = 0; index < count; index += 1) {
      this.#keys += 1;
      const plain = plainEntry(body);
      const freshness = { ...plain.response.freshness, bornAt: this.#now, freshFor: millis(3_600_000) };
      const objectBytes = kind === "segment" ? 100 * MiB : undefined;
      const rowKey = { key: `${this.#keys}`, url: `http://site.test/${this.#keys}`, vary: [], variant: "" };
      this.shell.diskCache.used(rowKey, { ...plain, response: { ...plain.response, freshness }, objectBytes }, POLICY);
    }
  }

  async pass(duration: number): Promise<void> {
    this.#now = epochMillis(this.#now + duration);
    const due = this.timers.filter(({ at }) => at <= this.#now);
    this.timers = this.timers.filter(({ at }) => at > this.#now);
    for (const { act } of due) act();
    await new Promise(setImmediate);
  }
}

test("a shard writes only once the response before it has had time to arrive", async () => {
  const disk = new Disk();
  disk.offer("page");
  disk.shell.responded();
  await disk.pass(DISK_CACHE_AFTER_MILLIS - 1);
  expect(disk.rows).toBe(0);
  await disk.pass(1);
  expect(disk.rows).toBe(1);
});

test.each([4_000, 300_000])("a burst of pages of %i bytes is written though no request follows", async (size) => {
  const disk = new Disk();
  for (const rows of [201, 402]) {
    disk.offer("page", 201, new Uint8Array(size));
    await disk.pass(DISK_CACHE_AFTER_MILLIS);
    expect(disk).toMatchObject({ rows, held: 0, timers: [] });
  }
});

test("a busy shard writes once a second, and the rest in its first pause", async () => {
  const disk = new Disk();
  for (let request = 0; request < 250; request += 1) {
    disk.offer("page");
    disk.shell.responded();
    await disk.pass(10);
  }
  expect(disk.transactions).toBe(3);
  await disk.pass(DISK_CACHE_AFTER_MILLIS);
  expect(disk).toMatchObject({ transactions: 4, rows: 250, timers: [] });
});

test("segments are written as they arrive, up to a budget that pages do not share", async () => {
  const disk = new Disk();
  disk.offer("segment", DISK_CACHE_SEGMENT_BURST + 10);
  expect(disk).toMatchObject({ rows: DISK_CACHE_SEGMENT_BURST, held: 0, timers: [] });
  disk.offer("page");
  await disk.pass(DISK_CACHE_AFTER_MILLIS);
  expect(disk.rows).toBe(DISK_CACHE_SEGMENT_BURST + 1);
});

test.each(["an error", "a reset"])("after a write has ended in %s, the shard pauses its writes", async (failure) => {
  const disk = new Disk();
  disk.offer("segment");
  disk.confirm = () => (failure === "a reset" ? new Promise(() => undefined) : Promise.reject(new Error("disk full")));
  disk.offer("segment");
  await disk.pass(DISK_CACHE_PAUSE_MILLIS - 1);
  if (failure === "a reset") disk.shell = disk.newInstance();
  disk.offer("segment");
  disk.offer("page");
  expect(disk).toMatchObject({ transactions: 2, held: 0, timers: [] });
  await disk.pass(1);
  disk.offer("segment");
  expect(disk.transactions).toBe(3);
});
