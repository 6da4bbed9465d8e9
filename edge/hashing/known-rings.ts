// The rings by which an isolate selects shards of any region: the configured ones, until a response brings another. A
// shard adds its ring to its response if the request names another version. So edges learn of a change without a
// message of its own. Until then, the shard that they call forwards the request to the owner.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import { type Ring, ringOf, ringWith } from "./ring.ts";

export interface ShardId {
  readonly region: RegionId;
  readonly shard: number;
}

export class KnownRings {
  readonly #learned = new Map<RegionId, Ring>();

  /** The ring of a configured region. Throws if the region is not configured. */
  of(config: Config, region: RegionId): Ring {
    return this.#learned.get(region) ?? ringOf(config, region);
  }

  /** The shard that owns a key in a configured region. Throws if the region is not configured. */
  ownerOf(config: Config, region: RegionId, key: string): ShardId {
    return { region, shard: this.of(config, region).owner(key) };
  }

  /** Updates a region's ring from the shard weights in its response, if it sent any. */
  learn(region: RegionId, weights: readonly number[] | undefined): void {
    if (weights !== undefined) this.#learned.set(region, ringWith(region, weights));
  }
}
