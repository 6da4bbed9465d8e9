// The number of entries that a purge invalidated: what a shard counts, and how a hub adds it up.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import {
  COUNT_ENTRIES_MILLIS,
  COUNTED_PURGES,
  PurgedEntryCounts,
} from "../../../../control-plane/hub/receipts/purged-entry-counts.ts";
import { canonicalUrls } from "../../../../edge/request/cache-key.ts";
import { addedBy, countPurged } from "../../../../edge/shard/store/count-purged.ts";
import { ShardWorld } from "../../../fixtures/shard-world.ts";
import { MemoryLog } from "../memory-log.ts";

const dot = (counter: number) => ({ hub: "weur.test01", counter });
const upTo = (counter: number) => ({ [dot(1).hub]: counter });
const at = (time: number) => epochMillis(time);

describe("a shard", () => {
  test("counts the entries that a purge invalidates or marks stale, without those of earlier purges", async () => {
    const world = new ShardWorld();
    for (const [path, tag] of [
      ["/a", "shoes"],
      ["/b", "shoes"],
      ["/c", "hats"],
    ] as const) {
      const visit = world.send(path);
      (await world.only()).respond(200, { "cache-control": "max-age=600", "cache-tag": tag }, "page");
      await visit;
    }
    await world.settle();
    const count = () =>
      countPurged(
        addedBy(world.hub.deltaSince(world.purgeState.vector), canonicalUrls(world.config.routes)),
        world.entries.of("shard:weur:0"),
        world.purgeState.purges,
      );
    expect(count()).toBe(0);
    world.purge({ kind: "url", url: "http://site.test/a" });
    expect(count()).toBe(1);
    world.push();
    world.purge({ kind: "tag", tag: "shoes" }, "soft");
    expect(count()).toBe(1);
    world.push();
    expect(count()).toBe(0);
    // A stale entry counts, because the purge makes it unusable. An unusable one does not count again.
    world.purge({ kind: "everything" });
    expect(count()).toBe(2);
  });
});

describe("a hub", () => {
  test("reports the spared files with the entries, and counts each shard once", () => {
    const counts = new PurgedEntryCounts(() => 2, new MemoryLog());
    counts.begin([dot(1)], at(0));
    counts.note(dot(1), { 0: 2 }, { 0: 4 });
    expect(counts.sparedBy(dot(1))).toBeUndefined();
    counts.note(dot(1), { 1: 0 }, { 0: 4, 1: 1 });
    expect(counts.sparedBy(dot(1))).toBe(5);
  });

  test("reports the entries of a purge once every shard has counted", () => {
    const counts = new PurgedEntryCounts(() => 3, new MemoryLog());
    counts.begin([dot(1)], at(0));
    expect(counts.counted({}, upTo(1))).toEqual(dot(1));
    counts.note(dot(1), { 0: 2 });
    counts.note(dot(1), { 1: 0 });
    expect(counts.of(dot(1))).toBeUndefined();
    counts.note(dot(1), { 0: 2 });
    expect(counts.of(dot(1))).toBeUndefined();
    counts.note(dot(1), { 2: 3 });
    expect(counts.of(dot(1))).toBe(5);
  });

  test("counts for one purge a second, and not for purges that arrive or are sent together", () => {
    const counts = new PurgedEntryCounts(() => 1, new MemoryLog());
    counts.begin([dot(1), dot(2)], at(0));
    expect(counts.counted(upTo(1), upTo(2))).toBeUndefined();
    counts.begin([dot(3)], at(0));
    expect(counts.counted(upTo(2), upTo(3))).toEqual(dot(3));
    counts.begin([dot(4)], at(COUNT_ENTRIES_MILLIS - 1));
    expect(counts.counted(upTo(3), upTo(4))).toBeUndefined();
    expect(counts.counted(upTo(2), upTo(4))).toBeUndefined();
    expect(counts.counted(upTo(2), { ...upTo(3), other: 1 })).toBeUndefined();
    counts.begin([dot(5)], at(COUNT_ENTRIES_MILLIS));
    expect(counts.counted(upTo(4), upTo(5))).toEqual(dot(5));
  });

  test("counts a purge that follows a join at once, in shards that have applied the join", () => {
    const counts = new PurgedEntryCounts(() => 1, new MemoryLog());
    counts.skip([dot(2)]);
    expect(counts.counted(upTo(1), upTo(2))).toBeUndefined();
    counts.begin([dot(3)], at(0));
    expect(counts.counted(upTo(2), upTo(3))).toEqual(dot(3));
    expect(counts.counted(upTo(1), upTo(3))).toBeUndefined();
  });

  test("counts a purge that reaches a shard together with events that purge nothing", () => {
    const counts = new PurgedEntryCounts(() => 1, new MemoryLog());
    counts.begin([dot(3)], at(0));
    expect(counts.counted(upTo(1), { ...upTo(3), other: 2 })).toEqual(dot(3));
  });

  test("keeps a finished count when it restarts, for one write", () => {
    const log = new MemoryLog();
    const counts = new PurgedEntryCounts(() => 2, log);
    counts.begin([dot(1)], at(0));
    for (const shard of [0, 1, 1]) counts.note(dot(1), { [shard]: 2 }, { [shard]: 1 });
    const restarted = new PurgedEntryCounts(() => 3, log);
    expect([restarted.of(dot(1)), restarted.sparedBy(dot(1)), restarted.of(dot(2))]).toEqual([4, 2, undefined]);
    expect(log.writes).toBe(1);
  });

  test("keeps the counts of the latest purges only", () => {
    const counts = new PurgedEntryCounts(() => 1, new MemoryLog());
    for (let counter = 1; counter <= COUNTED_PURGES + 1; counter += 1) {
      counts.begin([dot(counter)], at(counter * COUNT_ENTRIES_MILLIS));
      counts.note(dot(counter), { 0: 1 });
    }
    expect([counts.of(dot(1)), counts.of(dot(2))]).toEqual([undefined, 1]);
  });
});
