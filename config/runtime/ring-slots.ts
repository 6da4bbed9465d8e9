// Which shard of a region owns a slot, by weighted rendezvous hashing. Every shard gets a score from slot and shard
// alone, and the lowest score owns the slot. Thaler and Ravishankar 1998 (rendezvous); the weighted score is
// -ln(u)/weight, which is lowest with probability weight/sum. The ring (edge/ring/ring.ts) routes keys by these scores,
// and the command line and the dashboard count them (ring-shares.ts).

import type { RegionId } from "./geo/regions.ts";
import { hash32, mix32 } from "./hash.ts";

/**
 * 256 slots for each of 256 shards: even then each shard's load is within about 20 % of its share, and within 5 % with
 * 4 shards.
 */
export const SLOT_BITS = 16;
/** Changes with the algorithm, because equal weights then give other owners. */
export const ALGORITHM = 1;

/** A shard's weight and seed for its scores. Shards of weight 0 have none. */
interface Lot {
  readonly shard: number;
  readonly weight: number;
  readonly seed: number;
}

/** The lots of the shards that own slots. */
export const lotsOf = (region: RegionId, weights: readonly number[]): Lot[] =>
  weights
    .map((weight, shard) => ({ shard, weight, seed: hash32(`${region} ${shard}`, ALGORITHM) }))
    .filter((lot) => lot.weight > 0);

/** A number between 0 and 1, exclusive, determined by slot and shard. */
const uniform = (lot: Lot, slot: number): number => (mix32(mix32(slot + 1) ^ lot.seed) + 0.5) / 2 ** 32;

/** The score; the lowest one owns the slot. Equal scores, which 32 bits allow, go to the lower index. */
export const drawnBy = (lot: Lot, slot: number): number => -Math.log(uniform(lot, slot)) / lot.weight;

/** Scores one slot. A table of all slots would cost each new isolate's first request tens of milliseconds. */
export function ownerOf(lots: readonly Lot[], slot: number): number {
  let owner = 0;
  let lowest = Number.POSITIVE_INFINITY;
  for (const lot of lots) {
    // -ln(u) is at least 1 - u, which rules out most shards of a large ring without a logarithm.
    if ((1 - uniform(lot, slot)) / lot.weight >= lowest) continue;
    const drawn = drawnBy(lot, slot);
    if (drawn >= lowest) continue;
    lowest = drawn;
    owner = lot.shard;
  }
  return owner;
}
