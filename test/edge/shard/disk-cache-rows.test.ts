// The rows of a disk cache after any order of writes, evictions and restarts: a request gets the newest response that it
// selects, or none. Ids are short enough to collide, which must cost no more than a response.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { addMillis, bytes, epochMillis, MiB, millis } from "../../../config/runtime/units.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import { variantKey } from "../../../edge/http/vary.ts";
import { DiskCache } from "../../../edge/shard/disk-cache/disk-cache.ts";
import { Frequencies } from "../../../edge/shard/disk-cache/frequencies.ts";
import { idsOfKey, type RowKey, rowId } from "../../../edge/shard/disk-cache/row.ts";
import type { Entry } from "../../../edge/store/entry.ts";
import { MemoryRows } from "../../fixtures/memory-rows.ts";
import { plainEntry } from "../../fixtures/plain-entry.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";

const URL = "http://site.test/a";
const VARY = ["accept-language"];
const PURGE_STATE = { purges: new PurgeSet() };
const [route] = new ShardWorld().config.routes;
if (route === undefined) throw new Error("no route");
const POLICY = policyOf(route, 60);

const headersOf = (language: string): HeadersList => HeadersList.from([["accept-language", language]]);

/** Where a response to a request for this language belongs. */
function rowKeyOf(key: string, vary: readonly string[], language: string): RowKey {
  return { key, url: URL, vary, variant: variantKey(vary, headersOf(language)) };
}

/** The first of `en-0`, `en-1`, ... for which `is` holds. */
function firstWith(is: (text: string) => boolean): string {
  const found = Array.from({ length: 2 ** 18 }, (_, index) => `en-${index}`).find(is);
  return found ?? expect.unreachable();
}

const idOf = (language: string): number => rowId({ key: "a", url: URL }, rowKeyOf("a", VARY, language).variant);
/** Both keys have their rows in the same range of ids. */
const KEYS = ["a", firstWith((key) => idsOfKey({ key, url: URL }).first === idsOfKey({ key: "a", url: URL }).first)];
/** The first and the last have the same row. */
const LANGUAGES = ["en", "de", firstWith((language) => idOf(language) === idOf("en"))];

/** A disk cache whose disk outlives it. */
class World {
  readonly rows = new MemoryRows();
  /** Where the responses were stored, in order. The body of each one is its index. */
  readonly stored: RowKey[] = [];
  #now = epochMillis(0);
  #diskCache = this.#start();

  #start(): DiskCache {
    const ports = { now: () => this.#now, hold: () => undefined, frequencies: new Frequencies(2 ** 10) };
    return new DiskCache(this.rows, bytes(MiB), ports);
  }

  restart(): void {
    this.#diskCache = this.#start();
  }

  /** A response is stored in memory and used again. */
  store(rowKey: RowKey): void {
    const plain = plainEntry(new Uint8Array([this.stored.push(rowKey) - 1]));
    const freshness = { ...plain.response.freshness, bornAt: this.#now, freshFor: millis(3_600_000) };
    const entry: Entry = { ...plain, response: { ...plain.response, freshness } };
    this.#diskCache.stored(rowKey, entry, { policy: POLICY, tier: "shard" });
    this.#diskCache.used(rowKey, entry, POLICY);
  }

  write(): void {
    this.#now = addMillis(this.#now, millis(1_000));
    if (this.#diskCache.isDue) this.#diskCache.write();
  }

  evict(index: number): void {
    const id = [...this.rows.rows.keys()][index];
    if (id !== undefined) this.rows.delete(id);
  }

  /** The index of the response that a request gets. */
  find(key: string, language: string): number | undefined {
    const lookup = { key, url: URL, headers: headersOf(language), policy: POLICY };
    return this.#diskCache.find(lookup, PURGE_STATE)?.entry.body?.[0];
  }
}

const ROW_KEY = fc
  .tuple(fc.constantFrom(...KEYS), fc.constantFrom(VARY, VARY, VARY, []), fc.constantFrom(...LANGUAGES))
  .map((rowKey) => rowKeyOf(...rowKey));
const STEP = fc.oneof(
  ROW_KEY.map((rowKey) => (world: World) => world.store(rowKey)),
  fc.constant((world: World) => world.write()),
  fc.nat(3).map((index) => (world: World) => world.evict(index)),
  fc.constant((world: World) => world.restart()),
);

test("a request gets the newest response that it selects, or none", async () => {
  let found = 0;
  const check = (world: World, key: string, language: string): void => {
    const index = world.find(key, language);
    if (index === undefined) return;
    found += 1;
    const { vary, variant } = world.stored[index] ?? expect.unreachable();
    expect(world.stored[index]).toEqual(rowKeyOf(key, vary, language));
    const later = world.stored.slice(index + 1).filter((rowKey) => rowKey.key === key);
    expect(later.filter((rowKey) => rowKey.variant === variant || rowKey.vary !== vary)).toEqual([]);
  };
  const run = (steps: readonly ((world: World) => void)[]): void => {
    const world = new World();
    for (const step of steps) {
      step(world);
      for (const key of KEYS) for (const language of LANGUAGES) check(world, key, language);
    }
  };
  await fc.assert(fc.property(fc.array(STEP, { maxLength: 30 }), run), { numRuns: 500 });
  expect(found).toBeGreaterThan(500);
});

test("each variant is one row, because each is billed, and does not depend on the others", () => {
  const world = new World();
  for (const language of ["en", "de", "fr"]) world.store(rowKeyOf("a", VARY, language));
  world.write();
  expect(world.rows.rows.size).toBe(3);
  world.rows.delete(idOf("en"));
  world.restart();
  expect(["en", "de", "fr"].map((language) => world.find("a", language))).toEqual([undefined, 1, 2]);
});

test("an entry that still waited when its shard was restarted is written once it is used again", () => {
  const rows = new MemoryRows();
  const ports = { now: () => epochMillis(0), hold: () => undefined, frequencies: new Frequencies(2 ** 10) };
  const started = () => new DiskCache(rows, bytes(MiB), ports);
  const plain = plainEntry(new Uint8Array(1));
  const freshness = { ...plain.response.freshness, bornAt: epochMillis(0), freshFor: millis(3_600_000) };
  // The isolate keeps it, although the platform has evicted the shard's object.
  const entry: Entry = { ...plain, response: { ...plain.response, freshness } };
  const rowKey = rowKeyOf("a", VARY, "en");
  started().used(rowKey, entry, POLICY);
  const again = started();
  again.used(rowKey, entry, POLICY);
  expect(again.isDue).toBe(true);
  again.write();
  expect([rows.rows.size, entry.isOnDisk]).toEqual([1, true]);
});
