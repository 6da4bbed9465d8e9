// Each shard's share of a region's keys, and the share that a change of weights moves. Keys hash evenly to slots, so
// both are counted over all slots of the real ring. They differ slightly from the weights' own proportions.
// A count takes milliseconds for a few shards, and longer for hundreds, so never make one while serving a request.

import type { RegionId } from "./geo/regions.ts";
import { ownerOf, SLOT_BITS, seedsOf } from "./ring-slots.ts";
import { setLatest } from "./set-latest.ts";

const SLOTS = 2 ** SLOT_BITS;
/**
 * How many `SlotTable`s are cached, at 64 KiB each: enough for two rings per region. The dashboard needs them whenever
 * it draws.
 */
const MAX_TABLES = 24;

interface SlotTable {
  /** The owning shard of each hash slot. A ring has at most 256 shards, so a byte is enough. */
  readonly owners: Uint8Array;
  readonly shares: readonly number[];
}

const tables = new Map<string, SlotTable>();

function tableOf(region: RegionId, weights: readonly number[]): SlotTable {
  const name = `${region} ${weights.join()}`;
  const table = tables.get(name) ?? countSlots(region, weights);
  setLatest(tables, name, table, MAX_TABLES);
  return table;
}

function countSlots(region: RegionId, weights: readonly number[]): SlotTable {
  const seeds = seedsOf(region, weights);
  const owners = new Uint8Array(SLOTS).map((_, slot) => ownerOf(seeds, slot));
  const shares = weights.map(() => 0);
  for (const owner of owners) shares[owner] = (shares[owner] ?? 0) + 1 / SLOTS;
  return { owners, shares };
}

/** For each shard, its share of the keys, from 0 to 1. */
export const keyShares = (region: RegionId, weights: readonly number[]): readonly number[] =>
  tableOf(region, weights).shares;

/** The share of the keys, from 0 to 1, whose owner differs between two sets of weights. */
export function movedShare(region: RegionId, from: readonly number[], to: readonly number[]): number {
  const { owners } = tableOf(region, to);
  return tableOf(region, from).owners.filter((owner, slot) => owner !== owners[slot]).length / SLOTS;
}
