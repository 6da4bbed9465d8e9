// The isolate's store under any order of additions and removals: its byte count is correct, and its lists contain no
// removed entry.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytes, KiB } from "../../../config/runtime/units.ts";
import { EntryStore, MAX_VARIANTS } from "../../../edge/store/entries.ts";
import type { Entry } from "../../../edge/store/entry.ts";
import { plainEntry } from "../../fixtures/plain-entry.ts";

const entry = (size: number): Entry => plainEntry(new Uint8Array(size));

const step = fc.record({
  act: fc.constantFrom("put", "put", "put", "delete", "deleteUrl" as const),
  shard: fc.constantFrom("s0", "s1"),
  key: fc.constantFrom("k0", "k1", "k2"),
  vary: fc.constantFrom([], ["accept"]),
  variant: fc.constantFrom("", "x", "y"),
  size: fc.constantFrom(0, 10, 1_000, 5_000, 40_000),
});

const PLACE = { shard: "s0", key: "k", url: "http://site.test/k" };

test("a shard's totals match its items, whatever was added, removed, replaced or too large", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const store = new EntryStore(bytes(16 * KiB));
      for (const { act, shard, key, vary, variant, size } of steps) {
        if (act === "put") store.put({ shard, key, url: `http://site.test/${key}`, vary, variant }, entry(size));
        else if (act === "delete") store.delete(shard, key, variant);
        else store.deleteUrl(shard, `http://site.test/${key}`);
        for (const name of ["s0", "s1"]) {
          const held = [...store.of(name)];
          const sum = held.reduce((total, one) => total + (one.body?.byteLength ?? 0), 0);
          expect(store.heldBy(name)).toEqual({ entries: held.length, bytes: sum });
        }
        expect(store.held.bytes).toBeLessThanOrEqual(16 * KiB);
      }
    }),
  );
});

test("a changed Vary deletes the variants that were selected by other headers", () => {
  const store = new EntryStore(bytes(1_024 * KiB));
  store.put({ ...PLACE, vary: [], variant: "" }, entry(10));
  store.put({ ...PLACE, vary: ["accept"], variant: "accept:a\n" }, entry(10));
  expect(store.get("s0", "k", "")).toBeUndefined();
  expect(store.varyOf("s0", "k")).toEqual(["accept"]);
  expect(store.heldBy("s0").entries).toBe(1);
});

test("the number of variants per key is limited, and the oldest is deleted first", () => {
  const store = new EntryStore(bytes(1_024 * KiB));
  const put = (index: number) => store.put({ ...PLACE, vary: ["accept"], variant: `accept:${index}\n` }, entry(1));
  for (let index = 0; index < MAX_VARIANTS; index += 1) put(index);
  expect(store.heldBy("s0").entries).toBe(MAX_VARIANTS);
  put(MAX_VARIANTS);
  expect(store.heldBy("s0").entries).toBe(MAX_VARIANTS);
  expect(store.get("s0", "k", "accept:0\n")).toBeUndefined();
});

test("beyond the limit of variants, the longest unused one goes, not the one that was stored first", () => {
  const store = new EntryStore(bytes(1_024 * KiB));
  const put = (index: number) => store.put({ ...PLACE, vary: ["user-agent"], variant: `${index}` }, entry(10));
  for (let index = 0; index < MAX_VARIANTS; index += 1) put(index);
  store.get("s0", "k", "0");
  put(MAX_VARIANTS);
  expect(["0", "1", "2"].map((variant) => store.get("s0", "k", variant) !== undefined)).toEqual([true, false, true]);
});

test("a listener hears of evictions and refusals, but not of replaced or deleted items", () => {
  const heard: string[] = [];
  const store = new EntryStore(bytes(250 * KiB), undefined, "lru", {
    evicted: (shard) => heard.push(`evicted from ${shard}`),
    refused: (shard) => heard.push(`refused for ${shard}`),
  });
  const put = (shard: string, key: string, size = 100 * KiB) =>
    store.put({ ...PLACE, shard, key, vary: [], variant: "" }, entry(size));
  for (const key of ["a", "a", "b"]) put("s0", key);
  store.delete("s0", "b", "");
  put("s1", "c");
  expect(heard).toEqual([]);
  put("s1", "d");
  put("s1", "e", 300 * KiB);
  expect(heard).toEqual(["evicted from s0", "refused for s1"]);
});
