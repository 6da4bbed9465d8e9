// What a shard and an edge know of a region's ring.

import { describe, expect, test } from "vitest";
import type { RegionRing } from "../../../control-plane/purge/wire.ts";
import { KnownRings } from "../../../edge/hashing/known-rings.ts";
import { OwnRing } from "../../../edge/hashing/own-ring.ts";
import { buildRing } from "../../../edge/hashing/ring.ts";
import { validConfig } from "../request/arrival.ts";

const config = validConfig({
  origins: { shop: { url: "http://origin.test" } },
  regions: { weur: { shards: 2 } },
  routes: [{ name: "pages", origin: "shop" }],
});

const [two, four] = [buildRing("weur", [1, 1]), buildRing("weur", [1, 1, 1, 1])];
/** A key that moves from shard 1 to a new one. */
const moved = Array.from({ length: 100 }, (_, index) => `key ${index}`).find(
  (key) => two.owner(key) === 1 && four.owner(key) > 1,
) as string;

const ringOfShard = (shard: number, described?: RegionRing) =>
  new OwnRing({ config, region: "weur", shard }, () => described);

describe("a shard", () => {
  const moving: RegionRing = { weights: [1, 1, 1, 1], before: [1, 1], shards: 4, isChanging: true };

  test("of a region that a deployment has removed serves the requests that it still gets", () => {
    const ring = new OwnRing({ config, region: "oc", shard: 2 }, () => undefined);
    expect(Array.from({ length: 50 }, (_, key) => ring.otherOwner(`${key}`))).toEqual(new Array(50).fill(undefined));
  });

  test("owns keys by the configuration until its hub has described the ring", () => {
    expect(ringOfShard(1).otherOwner(moved)).toBeUndefined();
    expect(ringOfShard(0).otherOwner(moved)).toBe(1);
    expect(ringOfShard(0).shards).toBe(2);
  });

  test("fetches from the earlier owner of a key that has moved to it, and forwards one that has moved away", () => {
    const owner = four.owner(moved);
    expect(ringOfShard(owner, moving).otherOwner(moved)).toBeUndefined();
    expect(ringOfShard(owner, moving).earlierOwner(moved)).toBe(1);
    expect(ringOfShard(1, moving).otherOwner(moved)).toBe(owner);
    expect(ringOfShard(1, moving).earlierOwner(moved)).toBeUndefined();
  });

  test("that gets a key before it knows the new ring fetches from the owner that it knows", () => {
    expect(ringOfShard(0).earlierOwner(moved)).toBe(1);
  });
});

describe("an edge", () => {
  test("learns the ring from a response to a request that names another version, and then names the same", () => {
    const rings = new KnownRings();
    const shard = ringOfShard(0, { weights: [1, 1, 1, 1], shards: 4 });
    const before = rings.of(config, "weur").version;
    const weights = shard.weightsUnless(before);
    expect(weights).toEqual([1, 1, 1, 1]);
    rings.learn("weur", weights);
    expect(shard.weightsUnless(rings.of(config, "weur").version)).toBeUndefined();
    rings.learn("weur", undefined);
    expect(rings.of(config, "weur").version).toBe(four.version);
  });
});
