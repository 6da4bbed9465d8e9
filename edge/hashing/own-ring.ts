// The ring of a shard's own region, as the region's hub last described it (control-plane/hub/region-ring.ts). The
// description comes with each lease, so a shard with a lease is at most one step of a change behind any other.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import type { RegionRing } from "../../control-plane/purge/wire.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import type { ShardReply, SharingReport, TierRequest } from "../tier/tier.ts";
import { type Ring, ringOf, ringWith } from "./ring.ts";

interface ShardSetup {
  readonly config: Config;
  readonly region: RegionId;
  readonly shard: number;
}

export class OwnRing {
  readonly #setup: ShardSetup;
  readonly #described: () => RegionRing | undefined;
  readonly #configured: Ring;
  #from: RegionRing | undefined;
  #current: Ring;
  #before: Ring | undefined;

  /**
   * `described` returns the hub's latest description of the ring, if any. It must return the same object until that
   * changes.
   */
  constructor(setup: ShardSetup, described: () => RegionRing | undefined) {
    this.#setup = setup;
    this.#described = described;
    this.#configured = configuredRing(setup);
    this.#current = this.#configured;
  }

  get current(): Ring {
    this.#read();
    return this.#current;
  }

  /**
   * The current ring's weights, for a caller whose ring has the version `other`. Undefined if the caller is up to date.
   */
  weightsUnless(other: string): readonly number[] | undefined {
    return this.current.version === other ? undefined : this.#from?.weights;
  }

  /** The shard that owns `key`, if it is another one. */
  otherOwner(key: string): number | undefined {
    return this.#unlessOwn(this.current.owner(key));
  }

  get otherShards(): readonly number[] {
    return [...new Array(this.current.shards).keys()].filter((shard) => shard !== this.#setup.shard);
  }

  /**
   * The shard that owned `key` in the previous ring, and may still have its response; undefined if that is this shard.
   * If no previous ring is known, the current ring is used: the sender may have a newer one.
   */
  earlierOwner(key: string): number | undefined {
    this.#read();
    return this.#unlessOwn((this.#before ?? this.#current).owner(key));
  }

  /** How many shards must learn of invalidations by POST and the like. It includes shards that have left the ring. */
  get shards(): number {
    const configured = this.#configured.shards;
    // mutant: shards-taken-out-hear-nothing, with this.current.shards
    return Math.max(configured, this.#described()?.shards ?? 0);
  }

  /** Whether the ring is changing, so that responses may move between shards. */
  get isChanging(): boolean {
    return this.#described()?.isChanging === true;
  }

  #unlessOwn = (owner: number): number | undefined => (owner === this.#setup.shard ? undefined : owner);

  #read(): void {
    const described = this.#described();
    if (described === this.#from || described === undefined) return;
    const { region } = this.#setup;
    this.#from = described;
    this.#current = ringWith(region, described.weights);
    this.#before = described.before && ringWith(region, described.before);
  }
}

/**
 * The region's ring according to the configuration. If a deployment has removed the region, its shards still get
 * requests, so each gets a ring in which it owns every key.
 */
const configuredRing = ({ config, region, shard }: ShardSetup): Ring =>
  config.regions[region] === undefined
    ? ringWith(region, [...new Array<number>(shard).fill(0), 1])
    : ringOf(config, region);

export interface OtherShards {
  readonly ring: OwnRing;
  /** Sends a request to another shard of the region. `signal` cancels it. Never rejects. */
  readonly fetchFrom: (shard: number, request: TierRequest, signal?: CancelSignal) => Promise<ShardReply>;
  /** Sends a finding to another shard. It may be lost. */
  readonly tell: (shard: number, report: SharingReport) => void;
}
