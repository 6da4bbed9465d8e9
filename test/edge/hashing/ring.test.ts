// Keys are distributed by weight, and a change of shards moves only the necessary keys.

import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { weightsOf } from "../../../config/schema/places.ts";
import { regionSchema } from "../../../config/schema/schema.ts";
import { buildRing, type Ring } from "../../../edge/hashing/ring.ts";

const KEYS = Array.from({ length: 20_000 }, (_, index) => `https://shop.example/p/${index}`);

const sharesOf = (ring: Ring): number[] => {
  const counts = new Array<number>(ring.shards).fill(0);
  for (const key of KEYS) counts[ring.owner(key)] = (counts[ring.owner(key)] ?? 0) + 1;
  return counts.map((count) => count / KEYS.length);
};

describe("balance", () => {
  test.each([
    ["four equal shards", [1, 1, 1, 1]],
    ["one shard of double weight", [1, 1, 2]],
    ["weights far apart", [0.1, 1, 10]],
    ["sixteen shards", new Array<number>(16).fill(1)],
    ["a shard taken out", [1, 0, 1]],
  ] as const)("%s hold keys in proportion to their weights", (_, weights) => {
    const total = weights.reduce((sum, weight) => sum + weight, 0);
    for (const [shard, share] of sharesOf(buildRing("weur", weights)).entries()) {
      const due = (weights[shard] as number) / total;
      // Five standard deviations, for the random placement of slots and keys together.
      expect(Math.abs(share - due)).toBeLessThanOrEqual(5 * Math.sqrt(due * (1 / 65_536 + 1 / KEYS.length)));
    }
  });

  test("256 shards stay within a quarter of their share, by slots", () => {
    const ring = buildRing("enam", new Array<number>(256).fill(1));
    const counts = new Array<number>(256).fill(0);
    for (let index = 0; index < 200_000; index++) {
      const owner = ring.owner(`k${index}`);
      counts[owner] = (counts[owner] ?? 0) + 1;
    }
    const due = 200_000 / 256;
    expect(Math.max(...counts)).toBeLessThan(1.25 * due);
    expect(Math.min(...counts)).toBeGreaterThan(0.75 * due);
  });
});

describe("movement", () => {
  const weight = fc.constantFrom(0.5, 1, 1.5, 2, 4);
  const weights = fc.array(weight, { minLength: 2, maxLength: 12 });
  const region = fc.constantFrom(...REGION_IDS);
  const sample = KEYS.slice(0, 2_000);

  test("a new shard takes over keys, and no key moves between the others", async () => {
    await fc.assert(
      fc.property(region, weights, weight, (id, before, added) => {
        const [old, grown] = [buildRing(id, before), buildRing(id, [...before, added])];
        const moved = sample.filter((key) => old.owner(key) !== grown.owner(key));
        expect(moved.length).toBeGreaterThan(0);
        expect(moved.filter((key) => grown.owner(key) !== before.length)).toEqual([]);
      }),
      { numRuns: 30 },
    );
  });

  test("a removed shard's keys go to their successors, and all others stay", async () => {
    await fc.assert(
      fc.property(region, weights, fc.nat(), (id, before, pick) => {
        const gone = pick % before.length;
        const old = buildRing(id, before);
        const shrunk = buildRing(
          id,
          before.map((value, shard) => (shard === gone ? 0 : value)),
        );
        const heir = (key: string) => (old.owner(key) === gone ? old.successors(key, 1)[0] : old.owner(key));
        expect(sample.filter((key) => shrunk.owner(key) !== heir(key))).toEqual([]);
      }),
      { numRuns: 30 },
    );
  });

  test("a changed weight moves keys only to that shard or from it", async () => {
    await fc.assert(
      fc.property(region, weights, fc.nat(), (id, before, pick) => {
        const changed = pick % before.length;
        const old = buildRing(id, before);
        const heavier = buildRing(
          id,
          before.map((value, shard) => (shard === changed ? value * 2 : value)),
        );
        expect(sample.filter((key) => ![old.owner(key), changed].includes(heavier.owner(key)))).toEqual([]);
      }),
      { numRuns: 30 },
    );
  });
});

describe("successors", () => {
  test("are distinct, without the owner and shards of weight 0, as many as requested or available", async () => {
    const weights = fc
      .array(fc.constantFrom(0, 1, 2), { minLength: 1, maxLength: 12 })
      .filter((all) => all.some(Boolean));
    await fc.assert(
      fc.property(weights, fc.nat({ max: 15 }), fc.string(), (all, count, key) => {
        const ring = buildRing("apac", all);
        const successors = ring.successors(key, count);
        const holders = all.filter((value) => value > 0).length;
        expect(successors).toHaveLength(Math.min(count, holders - 1));
        expect(new Set([ring.owner(key), ...successors]).size).toBe(successors.length + 1);
        for (const shard of successors) expect(all[shard]).toBeGreaterThan(0);
      }),
      { numRuns: 60 },
    );
  });
});

describe("versions", () => {
  test("the same region and weights give the same ring", () => {
    const [one, other] = [buildRing("sam", [1, 2]), buildRing("sam", [1, 2])];
    expect(one.version).toBe(other.version);
    expect(KEYS.slice(0, 500).map((key) => one.owner(key))).toEqual(KEYS.slice(0, 500).map((key) => other.owner(key)));
  });

  test("another region, weight, order or number of shards gives another version", () => {
    const rings = [
      buildRing("sam", [1, 2]),
      buildRing("weur", [1, 2]),
      buildRing("sam", [2, 1]),
      buildRing("sam", [1, 2, 1]),
      buildRing("sam", [1, 2.5]),
      buildRing("sam", [12]),
    ];
    expect(new Set(rings.map((ring) => ring.version)).size).toBe(rings.length);
  });
});

test("keys have the owners that nodes of 0.20 give them", () => {
  const ring = buildRing("weur", [1, 0, 2, 1, 0.5]);
  const owners = KEYS.slice(0, 60).map((key) => ring.owner(key));
  expect(owners.join("")).toBe("033222000340200432222442232223220420242043222033202033304224");
});

test("a new ring finds its first owner with at most one score for each shard", () => {
  const logarithm = vi.spyOn(Math, "log");
  onTestFinished(() => logarithm.mockRestore());
  buildRing("weur", [1, 1, 1, 1]).owner("https://shop.example/");
  expect(logarithm.mock.calls.length).toBeLessThanOrEqual(4);
});

test("regions place keys independently of each other", () => {
  const [here, there] = [buildRing("weur", [1, 1, 1, 1]), buildRing("eeur", [1, 1, 1, 1])];
  const same = KEYS.filter((key) => here.owner(key) === there.owner(key)).length / KEYS.length;
  expect(same).toBeGreaterThan(0.22);
  expect(same).toBeLessThan(0.28);
});

test("a number of shards means as many of weight 1", () => {
  expect(weightsOf(regionSchema.parse({ shards: 3 }).shards)).toEqual([1, 1, 1]);
  expect(weightsOf(regionSchema.parse({ shards: [1, 0, 2.5] }).shards)).toEqual([1, 0, 2.5]);
});

test.each([[[]], [[0, 0]], [[1, -1]], [[Number.NaN]], [new Array<number>(257).fill(1)]])(
  "invalid weights throw: %j",
  (weights) => {
    expect(() => buildRing("weur", weights)).toThrow(RangeError);
  },
);
