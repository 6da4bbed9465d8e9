// What shards that share an isolate report about its memory, and when they report nothing.

import { expect, test } from "vitest";
import { Counters, MAX_PUSHED_SERIES } from "../../../config/runtime/metrics/counters.ts";
import { bytes, epochMillis, KiB } from "../../../config/runtime/units.ts";
import { NEIGHBOUR_MILLIS, reportUsage, SAMPLED_SHARDS, ShardUsage } from "../../../edge/shard/cache-usage.ts";
import { EntryStore } from "../../../edge/store/entries.ts";
import { plainEntry } from "../../fixtures/plain-entry.ts";

/** An isolate with room for two responses. */
function isolate(count = 2) {
  const all = Array.from({ length: count }, (_, index) => new ShardUsage(`${index}`, index));
  const shards = new Map(all.map((usage, index) => [`${index}`, usage]));
  const store = new EntryStore(bytes(250 * KiB), undefined, "lru");
  const counters = new Counters("isolate-a", "weur");
  const request = (shard: number, key: string): void => {
    store.put({ shard: `${shard}`, key, url: key, vary: [], variant: "" }, plainEntry(new Uint8Array(100 * KiB)));
    (all[shard] as ShardUsage).isRequested = true;
  };
  const push = (at = 0) => {
    reportUsage(shards, counters, store, epochMillis(at));
    const taken = counters.takeDeltas();
    counters.acknowledge(taken?.sequence ?? 0);
    return taken?.deltas;
  };
  return { request, push, counters };
}

test("a quiet shard's size falls when its neighbour evicts its responses", () => {
  const { request, push } = isolate();
  for (const key of ["a", "b"]) request(0, key);
  expect(push()?.gauges).toMatchObject({ "meridian_shard_bytes|0": 200 * KiB });
  for (const key of ["c", "d"]) request(1, key);
  expect(push()?.gauges).toMatchObject({ "meridian_shard_bytes|0": 0, "meridian_shard_bytes|1": 200 * KiB });
});

test("without a request there is nothing to push, so the meter stops collecting", () => {
  const { request, push } = isolate();
  request(0, "a");
  push();
  expect(push()).toBeUndefined();
});

test("neighbours show the same fill, until one has been silent for so long that it may have moved", () => {
  const { request, push } = isolate();
  request(0, "a");
  push();
  request(1, "b");
  const { gauges = {} } = push(NEIGHBOUR_MILLIS) ?? {};
  expect(gauges["meridian_shard_memory_used_bytes|0"]).toBeGreaterThan(200 * KiB);
  request(1, "b");
  expect(Object.keys(push(NEIGHBOUR_MILLIS + 1)?.gauges ?? {}).filter((key) => key.endsWith("|0"))).toEqual([]);
});

test("shards that find no room in a push go into the next one, and nothing is dropped", () => {
  const { request, push, counters } = isolate(8);
  for (let route = 0; route < MAX_PUSHED_SERIES - 20; route += 1)
    counters.set("meridian_shard_entries", { shard: `x${route}` }, 1);
  for (let shard = 0; shard < 8; shard += 1) request(shard, "a");
  const [first, second] = [push(), push()];
  expect(first?.counters).toEqual({});
  expect(first?.gauges).not.toHaveProperty(["meridian_shard_entries|7"]);
  expect(second?.gauges).toHaveProperty(["meridian_shard_entries|7"], 1);
});

test("purged rows that were deleted for room count as deleted rows, and not as evictions", () => {
  const [usage, counters] = [new ShardUsage("0", 0), new Counters("isolate-a", "weur")];
  usage.disk.evictions = { fresh: 1, expired: 0, purged: 30, refused: 0 };
  usage.report(counters, new EntryStore(bytes(KiB)), epochMillis(0));
  const push = counters.takeDeltas();
  expect(push?.deltas.counters).toEqual({
    "meridian_shelf_rows_total|evicted": 31,
    "meridian_shelf_evictions_total|0|fresh": 1,
  });
});

test("the further shards of a large region report only their sizes, so its meter has room for requests", () => {
  const [usage, isolateCounters] = [new ShardUsage("last", SAMPLED_SHARDS), new Counters("isolate-a", "weur")];
  usage.isRequested = true;
  usage.memory = { fresh: 1, expired: 1, purged: 0, refused: 1 };
  usage.disk.evictions = { fresh: 1, expired: 1, purged: 0, refused: 1 };
  usage.disk.size = { used: bytes(KiB), capacity: bytes(2 * KiB) };
  usage.report(isolateCounters, new EntryStore(bytes(KiB)), epochMillis(0));
  const { counters, gauges } = (isolateCounters.takeDeltas() ?? expect.unreachable()).deltas;
  expect(Object.keys({ ...counters, ...gauges })).toEqual([
    "meridian_shelf_rows_total|evicted",
    `meridian_shard_entries|${SAMPLED_SHARDS}`,
    `meridian_shard_bytes|${SAMPLED_SHARDS}`,
    `meridian_shelf_bytes|${SAMPLED_SHARDS}`,
  ]);
});
