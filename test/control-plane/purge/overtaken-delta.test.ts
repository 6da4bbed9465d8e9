// Purges that overtake earlier ones: a hub pushes a purge to a shard whose sync response is still in flight. The
// records count at once. When that response arrives, the vector must cover everything known. Otherwise the shard keeps
// querying a shield with a vector that omits the purge for which it rejects the shield's responses (found by the
// simulator).

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { purgeEvent } from "./purge-event.ts";

const HUB = "weur.test01";
const TARGET = purgeTarget("https://site.test/a", ["t3"]);

/** A hub's set with `count` purges of tags, and its changes since an earlier vector. */
function hubWith(count: number): PurgeSet {
  const hub = new PurgeSet();
  for (let counter = 1; counter <= count; counter++) purge(hub, counter);
  return hub;
}

function purge(hub: PurgeSet, counter: number): void {
  hub.apply(purgeEvent(HUB, counter, [{ kind: "tag", tag: `t${counter}` }]));
}

test("once the overtaken purges arrive, the vector covers both", () => {
  const hub = hubWith(2);
  const shard = new PurgeSet();
  const first = hub.deltaSince({});
  purge(hub, 3);
  const second = hub.deltaSince({ [HUB]: 2 });
  expect(shard.merge(second).gap).toBe(true);
  expect(shard.vector).toEqual({});
  expect(shard.verdict(TARGET, { [HUB]: 2 })).toBe("hard");
  expect(shard.merge(first).gap).toBe(false);
  expect(shard.vector).toEqual({ [HUB]: 3 });
  expect(shard.deltaSince({ [HUB]: 2 }).records).toHaveLength(1);
});

test("several consecutive ones are added to the vector together", () => {
  const hub = hubWith(1);
  const shard = new PurgeSet();
  const first = hub.deltaSince({});
  for (const counter of [2, 3]) {
    purge(hub, counter);
    shard.merge(hub.deltaSince({ [HUB]: counter - 1 }));
  }
  shard.merge(first);
  expect(shard.vector).toEqual({ [HUB]: 3 });
});

test("while a purge is missing, the vector covers nothing beyond it", () => {
  const hub = hubWith(4);
  const shard = new PurgeSet();
  const late = hub.deltaSince({ [HUB]: 3 });
  shard.merge(late);
  shard.merge(hubWith(2).deltaSince({}));
  expect(shard.vector).toEqual({ [HUB]: 2 });
  shard.merge({ ...hubWith(3).deltaSince({ [HUB]: 2 }) });
  expect(shard.vector).toEqual({ [HUB]: 4 });
});

test("purges beyond a new gap are not joined to an unrelated older gap", () => {
  const shard = new PurgeSet();
  const hub = hubWith(9);
  shard.merge({ ...hubWith(4).deltaSince({ [HUB]: 3 }) });
  shard.merge(hub.deltaSince({ [HUB]: 7 }));
  shard.merge(hubWith(3).deltaSince({}));
  expect(shard.vector).toEqual({ [HUB]: 3 });
});

test("a fetch that begins after a purge beyond a gap is known is not invalidated by it", () => {
  const shard = new PurgeSet();
  shard.merge(hubWith(3).deltaSince({ [HUB]: 2 }));
  expect(shard.vector).toEqual({});
  expect(shard.verdict(TARGET, shard.vector)).toBe("hard");
  expect(shard.verdict(TARGET, shard.heard)).toBe("alive");
});

test("purges from a node that has them beyond a gap count as known too", () => {
  const teller = new PurgeSet();
  teller.merge({ v: 1, vector: { "enam.test01": 1 }, records: [] });
  teller.merge(hubWith(3).deltaSince({ [HUB]: 2 }));
  const shard = new PurgeSet();
  shard.merge(teller.deltaSince({}));
  expect(shard.verdict(TARGET, shard.heard)).toBe("alive");
  expect(shard.heard).toEqual({ [HUB]: 3, "enam.test01": 1 });
});

// Found by the simulator: missing purges had been lost with a hub's disk. A shield that had to know them could never
// learn them, and so never responded.
test("permanently missing events count as a purge of everything, which is passed on", () => {
  const shard = new PurgeSet();
  const other = "enam.test01";
  shard.merge({ v: 1, vector: { [other]: 1 }, records: [] });
  shard.merge(hubWith(3).deltaSince({ [HUB]: 2 }));
  shard.giveUpGap(epochMillis(0));
  expect(shard.vector).toEqual({ [HUB]: 3, [other]: 1 });
  const shield = new PurgeSet();
  expect(shield.merge(shard.deltaSince({})).gap).toBe(false);
  for (const set of [shard, shield]) {
    expect(set.verdict(purgeTarget("https://site.test/b", []), { [HUB]: 2, [other]: 1 })).toBe("hard");
    expect(set.verdict(TARGET, set.vector)).toBe("alive");
  }
  const before = shard.version;
  shard.giveUpGap(epochMillis(0));
  expect(shard.version).toBe(before);
});
