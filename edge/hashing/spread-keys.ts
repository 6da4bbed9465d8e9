// The keys whose requests an isolate spreads over several shards, because one shard would have too many. The owner says
// so in its responses (shard/request/hot-keys.ts). The others are those that would own the key next, so all isolates
// choose the same ones.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { addMillis, type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { Ring } from "./ring.ts";

/**
 * How long a hot key is spread over several shards after its owner requested that, and the maximum number of such keys.
 */
const SPREAD_MILLIS = 60_000;
const SPREAD_KEYS = 1_024;

interface Spread {
  readonly shards: readonly number[];
  readonly until: EpochMillis;
}

export class SpreadKeys {
  /** The shards that serve each hot key, by region and the key's hash. */
  readonly #spread = new Map<string, Spread>();

  /** The shard for a request: the key's owner or, for a hot key, one of its shards chosen by the request's id. */
  shardFor(region: RegionId, ring: Ring, key: string, requestId: string, now: EpochMillis): number {
    const spread = this.#spread.size === 0 ? undefined : this.#spread.get(nameOf(region, key));
    if (spread === undefined || spread.until <= now) return ring.owner(key);
    return spread.shards[hash32(requestId) % spread.shards.length] ?? ring.owner(key);
  }

  /**
   * Records that a key's owner wants its requests spread over `replicas` further shards. Does nothing if `replicas` is
   * undefined.
   */
  learn(region: RegionId, ring: Ring, key: string, replicas: number | undefined, now: EpochMillis): void {
    if (replicas === undefined) return;
    const shards = [ring.owner(key), ...ring.successors(key, replicas)];
    const spread = { shards, until: addMillis(now, millis(SPREAD_MILLIS)) };
    setLatest(this.#spread, nameOf(region, key), spread, SPREAD_KEYS);
  }
}

const nameOf = (region: RegionId, key: string): string => `${region} ${hash32(key)}`;
