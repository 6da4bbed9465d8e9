// Consistent hashing: decides which shard (cache server) of a region owns a cache key. The algorithm is weighted
// rendezvous hashing, also called highest random weight (HRW). A `Ring` is only the customary name for the mapping from
// keys to shards: there is no circle of points, and there are no virtual nodes.
//
//   slot  = the top 16 bits of hash(key)
//   score = -ln(u) / the shard's weight, where u is a hash of slot and shard, between 0 and 1
//   owner = the shard with the lowest score
//
// config/runtime/ring-slots.ts computes the scores. Keys are grouped into 65,536 slots, so a shard's share, and the
// share that a change moves, can be counted without knowing any key (config/runtime/ring-shares.ts).
//
// A shard's expected share of the keys is its weight divided by the sum of all weights. Its scores do not depend on the
// other shards, so adding, removing or reweighting a shard moves keys only to or from that shard. The number of slots
// is fixed, because changing it would move every key.
//
// Callers find a key's shard through known-rings.ts, and a shard checks which keys it owns through own-ring.ts.
// spread-keys.ts spreads a very popular key over its `successors`.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { hash32, shortHash } from "../../config/runtime/hash.ts";
import { ALGORITHM, ownerOf, SLOT_BITS, scoreOf, seedsOf } from "../../config/runtime/ring-slots.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { weightsOf } from "../../config/schema/places.ts";
import type { Config } from "../../config/schema/schema.ts";

/** The maximum number of rings that an isolate caches: enough for all regions' current rings and some earlier ones. */
const CACHED_RINGS = 24;

/** The owners of keys among a region's shards. The same region and weights give the same ring in every process. */
export interface Ring {
  /** Identifies region, weights and algorithm: equal versions mean equal owners. */
  readonly version: string;
  readonly shards: number;
  /** The shard that owns `key`, 0 to `shards` - 1. */
  owner(key: string): number;
  /**
   * The shards that would own `key` if its owner were removed, then the next one, and so on: at most `count`, all
   * distinct.
   */
  successors(key: string, count: number): number[];
}

/**
 * The ring for `weights`, one per shard, for up to 256 shards. A shard of weight 0 owns nothing, so that any shard can
 * be removed, not only the last. Throws if there are no weights or too many, if one is negative, or if all are 0.
 */
export function buildRing(region: RegionId, weights: readonly number[]): Ring {
  if (weights.length < 1 || weights.length > 256) throw new RangeError("a ring has 1 to 256 shards");
  if (!weights.every((weight) => Number.isFinite(weight) && weight >= 0)) throw new RangeError("a weight is 0 or more");
  if (!weights.some((weight) => weight > 0)) throw new RangeError("one shard must have a weight above 0");
  // A `ShardSeed` is a shard's weight and the seed of its hash. `scoreOf` gives its score for a slot.
  const seeds = seedsOf(region, weights);
  return {
    version: shortHash(`${ALGORITHM} ${region} ${weights.join(" ")}`),
    shards: weights.length,
    owner: (key) => ownerOf(seeds, slotOf(key)),
    successors: (key, count) => {
      const slot = slotOf(key);
      return seeds
        .map((seeded) => ({ shard: seeded.shard, score: scoreOf(seeded, slot) }))
        .sort((a, b) => a.score - b.score || a.shard - b.shard)
        .slice(1, 1 + count)
        .map((seeded) => seeded.shard);
    },
  };
}

/**
 * A key that has the same owner as `key`, so that a resized image is on the shard that has its original. `name` has
 * letters, digits and dots.
 */
export const keyBeside = (key: string, name: string): string => `${key} <${name}>`;

/** A key's slot. It ignores the suffix that `keyBeside` adds. */
const slotOf = (key: string): number =>
  hash32(key.endsWith(">") ? key.replace(/ <[\w.]+>$/, "") : key) >>> (32 - SLOT_BITS);

// The rings that this isolate uses. Shards, edge and shields name the same few, so each is built once. The configured
// ring of a region is in force until its shards are changed at run time.

const built = new Map<string, Ring>();
const configured = new WeakMap<Config, Map<RegionId, Ring>>();

/** The ring for these weights, one per shard. Throws like `buildRing`. */
export function ringWith(region: RegionId, weights: readonly number[]): Ring {
  const name = `${region} ${weights.join(" ")}`;
  const ring = built.get(name) ?? buildRing(region, weights);
  setLatest(built, name, ring, CACHED_RINGS);
  return ring;
}

/** The configured ring of a region. Throws if the region is not configured. */
export function ringOf(config: Config, region: RegionId): Ring {
  const known = configured.get(config) ?? new Map<RegionId, Ring>();
  configured.set(config, known);
  let ring = known.get(region);
  if (ring === undefined) {
    const regionConfig = config.regions[region];
    if (regionConfig === undefined) throw new Error(`region ${region} is not configured`);
    ring = ringWith(region, weightsOf(regionConfig.shards));
    known.set(region, ring);
  }
  return ring;
}
