// Detects hot keys, such as a viral article that gets half of its shard's requests, and computes how many other shards
// should serve them too. Only a sample of requests is counted. A shard does not know how busy the other shards are, so
// it assumes that each gets as many requests as it gets itself for its other keys.
// According to Cloudflare's documentation, one Durable Object handles about a thousand requests a second.

import { hash32 } from "../../../config/runtime/hash.ts";
import { addMillis, between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";

/**
 * How many keys are counted in one sampling window. Further keys are ignored, since a hot key would have appeared
 * early.
 */
const HOT_KEYS_COUNTED = 256;
/**
 * A hot key is spread over more shards until each shard gets at most one request for it per this many other requests.
 */
const HOT_KEY_PART = 16;
/** The maximum number of other shards that also serve a hot key. */
const HOT_KEY_REPLICAS = 63;

export class HotKeys {
  /** The sampled requests of this window, by the hash of their key. */
  readonly #counts = new Map<number, number>();
  #requests = 0;
  #sampled = 0;
  #endsAt: EpochMillis | undefined;
  /** The number of other shards over which each hot key's requests are currently spread, by the key's hash. */
  #replicas: ReadonlyMap<number, number> = new Map();

  /** Counts a request at the key's owner. Returns how many other shards should serve the key too, usually 0. */
  count(key: string, now: EpochMillis): number {
    this.#endsAt ??= addMillis(now, millis(SHARD_LIMITS.hotKeyWindowMillis));
    if (now >= this.#endsAt) this.#evaluate(now);
    this.#requests += 1;
    const isSampled = this.#requests % SHARD_LIMITS.hotKeySampling === 0;
    if (!isSampled && this.#replicas.size === 0) return 0;
    const hash = hash32(key);
    if (isSampled) {
      this.#sampled += 1;
      const before = this.#counts.get(hash);
      if (before !== undefined || this.#counts.size < HOT_KEYS_COUNTED) this.#counts.set(hash, (before ?? 0) + 1);
    }
    return this.#replicas.get(hash) ?? 0;
  }

  #evaluate(now: EpochMillis): void {
    const end = this.#endsAt ?? now;
    const seconds = (SHARD_LIMITS.hotKeyWindowMillis + Math.max(0, between(end, now))) / 1_000;
    const isBusy = this.#requests / seconds >= SHARD_LIMITS.busyPerSecond;
    // mutant: no-replicas
    this.#replicas = isBusy ? this.#spread() : new Map();
    this.#counts.clear();
    this.#requests = 0;
    this.#sampled = 0;
    this.#endsAt = addMillis(now, millis(SHARD_LIMITS.hotKeyWindowMillis));
  }

  #spread(): ReadonlyMap<number, number> {
    const replicas = new Map<number, number>();
    for (const [hash, count] of this.#counts) {
      // Assume that each other shard that serves the key has had as many requests for it as this one.
      const all = count * ((this.#replicas.get(hash) ?? 0) + 1);
      const part = Math.max(1, (this.#sampled - count) / HOT_KEY_PART);
      const wanted = Math.min(HOT_KEY_REPLICAS, Math.ceil(all / part) - 1);
      if (wanted > 0) replicas.set(hash, wanted);
    }
    return replicas;
  }
}
