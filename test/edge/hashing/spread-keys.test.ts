// Hot keys: their owners notice them, and edges spread their requests over several shards.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { buildRing } from "../../../edge/hashing/ring.ts";
import { SpreadKeys } from "../../../edge/hashing/spread-keys.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { HotKeys } from "../../../edge/shard/request/hot-keys.ts";
import { Chance } from "../../sim/chance.ts";

const SHARDS = 64;
const ring = buildRing("weur", new Array(SHARDS).fill(1));

/**
 * How busy the busiest shard is, in relation to the mean, while 12,800 requests a second are as popular as on the web.
 */
function busiest(isSpread: boolean): number {
  const chance = new Chance(3);
  const edge = new SpreadKeys();
  const shards = Array.from({ length: SHARDS }, () => new HotKeys());
  const served = new Array<number>(SHARDS).fill(0);
  const [seconds, perSecond] = [40, 12_800];
  for (let request = 0; request < seconds * perSecond; request += 1) {
    const now = epochMillis((1_000 * request) / perSecond);
    const key = `/page/${Math.floor(100_000 ** chance.number())}`;
    const shard = edge.shardFor("weur", ring, key, `request ${request}`, now);
    if (request > (seconds / 2) * perSecond) served[shard] = (served[shard] ?? 0) + 1;
    if (!isSpread || shard !== ring.owner(key)) continue;
    const copies = shards[shard]?.count(key, now) ?? 0;
    if (copies > 0) edge.learn("weur", ring, key, copies, now);
  }
  const mean = served.reduce((sum, count) => sum + count, 0) / SHARDS;
  return Math.max(...served) / mean;
}

test("no shard has half as many requests again as the mean, where the busiest would have several times as many", () => {
  expect(busiest(false)).toBeGreaterThan(3);
  expect(busiest(true)).toBeLessThan(1.5);
});

describe("an edge", () => {
  const now = epochMillis(0);

  test("calls the owner of a key, unless it was told to spread its requests", () => {
    const edge = new SpreadKeys();
    const shardsOf = (key: string, at = now) =>
      new Set(Array.from({ length: 200 }, (_, id) => edge.shardFor("weur", ring, key, `${id}`, at)));
    edge.learn("weur", ring, "/hot", 3, now);
    expect(shardsOf("/hot")).toEqual(new Set([ring.owner("/hot"), ...ring.successors("/hot", 3)]));
    expect(shardsOf("/other")).toEqual(new Set([ring.owner("/other")]));
    expect(shardsOf("/hot", epochMillis(60_000))).toEqual(new Set([ring.owner("/hot")]));
  });
});

test("a shard that is not busy looks for no hot keys", () => {
  const hot = new HotKeys();
  const pause = 1_100 / SHARD_LIMITS.busyPerSecond;
  const copies = Array.from({ length: 3_000 }, (_, request) => hot.count("/a", epochMillis(request * pause)));
  expect(Math.max(...copies)).toBe(0);
});
