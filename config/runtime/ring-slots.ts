// A cache key hashes to a *slot*, and weighted rendezvous hashing decides which shard of a region owns that slot. Every
// shard gets a score from slot and shard alone, and the lowest score owns the slot. Thaler and Ravishankar 1998
// (rendezvous); the weighted score is -ln(u)/weight, which is lowest with probability weight/sum. The ring
// (edge/hashing/ring.ts) routes keys by these scores, and the command line and the dashboard count them (ring-shares.ts).

import type { RegionId } from "./geo/regions.ts";
import { hash32, mix32 } from "./hash.ts";

/**
 * Keys hash to 2^16 slots, which is 256 for each of at most 256 shards. Each shard's load is then within about 20 % of
 * its share, and within 5 % with 4 shards.
 */
export const SLOT_BITS = 16;
/**
 * The version of the scoring algorithm. Change it with the algorithm, because the same weights then give other owners.
 */
export const ALGORITHM = 1;

/** A shard's inputs to rendezvous hashing. Shards of weight 0 have no `ShardSeed`. */
interface ShardSeed {
  readonly shard: number;
  readonly weight: number;
  readonly seed: number;
}

/** The weight and seed of each shard whose weight is above 0. */
export const seedsOf = (region: RegionId, weights: readonly number[]): ShardSeed[] =>
  weights
    .map((weight, shard) => ({ shard, weight, seed: hash32(`${region} ${shard}`, ALGORITHM) }))
    .filter((seeded) => seeded.weight > 0);

/** A pseudo-random number between 0 and 1, exclusive, determined by hash slot and shard. */
const uniform = (seeded: ShardSeed, slot: number): number => (mix32(mix32(slot + 1) ^ seeded.seed) + 0.5) / 2 ** 32;

/**
 * A shard's score for a slot; the lowest score owns the slot. Equal scores, which 32 bits allow, go to the lower index.
 */
export const scoreOf = (seeded: ShardSeed, slot: number): number => -Math.log(uniform(seeded, slot)) / seeded.weight;

/**
 * The shard that owns a slot. It is computed on demand, because a table of all slots would cost each new isolate's
 * first request tens of milliseconds.
 */
export function ownerOf(seeds: readonly ShardSeed[], slot: number): number {
  let owner = 0;
  let lowest = Number.POSITIVE_INFINITY;
  for (const seeded of seeds) {
    // The score's -ln(u) is at least 1 - u, so this cheap bound rules out most shards without a logarithm.
    if ((1 - uniform(seeded, slot)) / seeded.weight >= lowest) continue;
    const score = scoreOf(seeded, slot);
    if (score >= lowest) continue;
    lowest = score;
    owner = seeded.shard;
  }
  return owner;
}
