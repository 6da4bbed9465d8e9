// The shares that users see are those of the ring that routes their keys.

import { expect, test } from "vitest";
import { hash32 } from "../../../config/runtime/hash.ts";
import { keyShares, movedShare } from "../../../config/runtime/ring-shares.ts";
import { buildRing } from "../../../edge/hashing/ring.ts";

/** One key for each of the 65,536 slots, so that the comparison is exact. */
const bySlot = new Map<number, string>();
for (let page = 0; bySlot.size < 2 ** 16; page += 1) bySlot.set(hash32(`/${page}`) >>> 16, `/${page}`);
const KEYS = [...bySlot.values()];

test.each([
  ["a shard is added", [1, 1, 1, 1], [1, 1, 1, 1, 1]],
  ["shards are removed", [1, 1, 1, 1], [1, 1]],
  ["a weight becomes 0", [1, 1, 1, 1], [1, 1, 0, 1]],
  ["several weights change", [1, 2, 0.5], [3, 1, 1, 0.01]],
  ["all weights double", [1, 2], [2, 4]],
  ["the only shard is replaced", [1], [0, 1]],
])("the shares and the moved share are those of the keys' owners when %s", (_name, from, to) => {
  const [before = [], after = []] = [from, to].map((weights) => KEYS.map(buildRing("apac", weights).owner));
  const shareOf = (owners: readonly number[]): number => owners.length / KEYS.length;
  expect(keyShares("apac", to)).toEqual(to.map((_, shard) => shareOf(after.filter((owner) => owner === shard))));
  expect(movedShare("apac", from, to)).toBe(shareOf(after.filter((owner, key) => owner !== before[key])));
});
