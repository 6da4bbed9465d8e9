// Everything this isolate stores, for all its shards, bounded in bytes. `lru-cache` holds the items and counts their
// bytes. By default worth.ts decides what is evicted, and what is not stored at all. With `eviction: "lru"`, the order of
// `lru-cache` decides, and everything that fits is stored. Freshness and purges are decided elsewhere.
// The isolate's memory outlives a Durable Object instance, and so do the entries; a new instance first needs knowledge
// of purges, not entries. Clients choose URLs, key fields and variants, so an item is charged for its strings
// (held-bytes.ts) as well as for its body. Each string is held once: shards, keys and variants are nested maps, not
// joined names.

import { LRUCache } from "lru-cache";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import { type Bytes, bytes, KiB } from "../../config/runtime/units.ts";
import type { Config } from "../../config/schema/schema.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Entry } from "./entry.ts";
import { bytesHeld } from "./held-bytes.ts";
import { type Valued, Worth } from "./worth.ts";

/**
 * What an entry may take in addition to its body: the fields that an origin may send, its URL in key and target, tags
 * and variant.
 */
export const ENTRY_HEAD_BYTES = 256 * KiB;
/** Variants of one key; the oldest goes first. */
export const MAX_VARIANTS = 32;

/** What one shard has stored. */
interface ShardEntries {
  readonly name: string;
  readonly buckets: Map<string, KeyVariants>;
  /** The buckets of a URL: one for each cache key that contains it. */
  readonly bucketsByUrl: Map<string, KeyVariants[]>;
  entries: number;
  bodyBytes: number;
}

/** Where an item is stored. */
export interface ItemKey {
  readonly shard: string;
  readonly key: string;
  /** The canonical URL, by which unsafe methods invalidate. */
  readonly url: string;
  /** Request fields that select among the key's variants, sorted, and their values as one text. */
  readonly vary: readonly string[];
  readonly variant: string;
}

/** The variants of one cache key. */
interface KeyVariants {
  readonly shard: ShardEntries;
  readonly key: string;
  readonly url: string;
  /** Request fields that select among them, sorted, from the newest response's `Vary`. */
  readonly vary: readonly string[];
  /** In order of storing. */
  readonly variants: Map<string, StoredItem>;
}

/** An item and where it is listed. */
interface StoredItem extends Valued {
  readonly item: Entry;
  readonly bucket: KeyVariants;
  readonly variant: string;
}

/** Hears what a store loses for lack of room, and nothing of what is deleted or replaced. It must not change the store. */
export interface EvictionListener<Of> {
  readonly evicted: (shard: string, item: Of) => void;
  readonly refused: (shard: string) => void;
}

/** `Of`: the type of the entries, if it extends `Entry`. */
export class EntryStore<Of extends Entry = Entry> {
  /** Every item once: recency and bytes. The shards' maps find items by key. */
  readonly #items: LRUCache<StoredItem, StoredItem>;
  readonly #worth = new Worth<StoredItem>();
  readonly #shards = new Map<string, ShardEntries>();
  readonly #capacity: Bytes;
  readonly #lent: () => Bytes;
  readonly #eviction: Config["eviction"];
  readonly #listener: EvictionListener<Of> | undefined;

  /**
   * `capacity`: bytes that all items together may take, keys and structures included. `lent`: how many of them are in
   * use for something else; call `evict` when they have grown.
   */
  constructor(
    capacity: Bytes,
    lent = (): Bytes => bytes(0),
    eviction?: Config["eviction"],
    listener?: EvictionListener<Of>,
  ) {
    this.#listener = listener;
    this.#eviction = eviction;
    this.#capacity = capacity;
    this.#lent = lent;
    this.#items = new LRUCache<StoredItem, StoredItem>({
      maxSize: capacity,
      maxEntrySize: Math.max(1, Math.min(capacity, EDGE_LIMITS.entryBytes + ENTRY_HEAD_BYTES)),
      dispose: (held) => {
        this.#worth.remove(held);
        this.#unlist(held);
      },
    });
  }

  /** Which request fields select a variant of this key; undefined if none is stored. */
  varyOf(shard: string, key: string): readonly string[] | undefined {
    return this.#shards.get(shard)?.buckets.get(key)?.vary;
  }

  /** The item for this variant, made the most recently used. */
  get(shard: string, key: string, variant: string): Of | undefined {
    const held = this.#shards.get(shard)?.buckets.get(key)?.variants.get(variant);
    if (held === undefined) return undefined;
    this.#worth.used(held);
    return this.#items.get(held)?.item as Of | undefined;
  }

  /** All variants of a key, oldest first. Reading them is not a use: it does not affect what is evicted. */
  *variantsOf(shard: string, key: string): IterableIterator<readonly [variant: string, item: Of]> {
    const bucket = this.#shards.get(shard)?.buckets.get(key);
    for (const [variant, { item }] of bucket?.variants ?? []) yield [variant, item as Of];
  }

  /**
   * Stores an item. If its `vary` differs from the bucket's, the bucket's old variants are deleted. Beyond the limit
   * the oldest variant is deleted.
   */
  put({ shard, key, url, vary, variant }: ItemKey, item: Of): void {
    // An item's purge target has the URL already, so the bucket shares that string.
    const bucket = this.#bucketFor(shard, key, item.target.url === url ? item.target.url : ownCopy(url), vary);
    const before = bucket.variants.get(variant);
    const own = withOwnBody(item);
    const size = bytesHeld(own, bucket, variant);
    // A segment is of use only with the others.
    const useful = Math.max(size, own.objectBytes ?? 0);
    const values = this.#worth.valuesOf(key + variant, useful, before);
    const held: StoredItem = { item: own, bucket, variant: before?.variant ?? ownCopy(variant), ...values };
    this.#list(held);
    if (before !== undefined) this.#items.delete(before);
    if (!this.#makeRoomFor(held, size)) {
      this.#worth.note(key + variant, held);
      this.#unlist(held);
      this.#listener?.refused(shard);
      return;
    }
    this.#worth.add(held);
    this.#items.set(held, held, { size });
    if (bucket.variants.size <= MAX_VARIANTS) return;
    for (const oldest of bucket.variants.values()) {
      this.#items.delete(oldest);
      return;
    }
  }

  /** Evicts items until the others fit beside what is lent. */
  evict(): void {
    while (this.#items.size > 0 && !this.#hasRoomFor(0)) this.#evict(this.#victim());
  }

  delete(shard: string, key: string, variant: string): void {
    const held = this.#shards.get(shard)?.buckets.get(key)?.variants.get(variant);
    if (held !== undefined) this.#items.delete(held);
  }

  /** Deletes everything stored under a canonical URL, all keys and variants (RFC 9111 section 4.4). */
  deleteUrl(shard: string, url: string): void {
    const byUrl = this.#shards.get(shard)?.bucketsByUrl;
    const buckets = byUrl?.get(url) ?? [];
    // Otherwise each bucket would filter the list, and clients can make it long with the spellings of one URL.
    byUrl?.delete(url);
    for (const bucket of buckets) this.#dropBucket(bucket);
  }

  /** Deletes one shard's entries that match. Looks at all of them. */
  deleteWhere(shard: string, ends: (entry: Of) => boolean): void {
    const ended: StoredItem[] = [];
    for (const held of this.#items.values()) {
      if (held.bucket.shard.name === shard && ends(held.item as Of)) ended.push(held);
    }
    for (const held of ended) this.#items.delete(held);
  }

  /** One shard's entries, most recently used first, for dry runs and statistics. */
  *of(shard: string): IterableIterator<Of> {
    for (const { item, bucket } of this.#items.values()) {
      if (bucket.shard.name === shard) yield item as Of;
    }
  }

  /** How many entries a shard has here, and the bytes of their bodies. */
  heldBy(shard: string): { readonly entries: number; readonly bytes: Bytes } {
    const { entries = 0, bodyBytes = 0 } = this.#shards.get(shard) ?? {};
    return { entries, bytes: bytes(bodyBytes) };
  }

  /** Bytes and items held by all shards of the isolate, including keys and structures. */
  get held(): { readonly items: number; readonly bytes: Bytes } {
    return { items: this.#items.size, bytes: bytes(this.#items.calculatedSize) };
  }

  /** Bytes that items may take at the moment, without what is lent. */
  get capacity(): Bytes {
    return bytes(Math.max(0, this.#capacity - this.#lent()));
  }

  /** Evicts items for a new one. Returns false if the policy prefers those that are left, or if the item can never fit. */
  #makeRoomFor(held: StoredItem, size: number): boolean {
    if (size > Math.min(this.#items.maxEntrySize, this.#capacity - this.#lent())) return false;
    while (!this.#hasRoomFor(size)) {
      const victim = this.#victim(held);
      if (victim === undefined) return false;
      this.#evict(victim);
    }
    return true;
  }

  /** The next item to evict; undefined if there is none, or if `candidate` should rather be refused. */
  #victim(candidate?: StoredItem): StoredItem | undefined {
    if (this.#eviction !== "lru") return this.#worth.victim(candidate);
    const [leastRecentlyUsed] = this.#items.rvalues();
    return leastRecentlyUsed;
  }

  #hasRoomFor(size: number): boolean {
    return this.#items.calculatedSize + size <= this.#capacity - this.#lent();
  }

  #evict(victim: StoredItem | undefined): void {
    if (victim === undefined) return;
    this.#worth.note(victim.bucket.key + victim.variant, victim);
    this.#items.delete(victim);
    this.#listener?.evicted(victim.bucket.shard.name, victim.item as Of);
  }

  /**
   * The bucket of a key. If its `Vary` has changed, the old bucket is deleted, because its variants were selected by
   * other fields.
   */
  #bucketFor(name: string, key: string, url: string, vary: readonly string[]): KeyVariants {
    const shard = this.#shardFor(name);
    const known = shard.buckets.get(key);
    if (known !== undefined && known.vary.join() === vary.join()) return known;
    if (known !== undefined) this.#dropBucket(known);
    return { shard, key: ownCopy(key), url, vary: vary.map(ownCopy), variants: new Map() };
  }

  /** At most one for each shard of the region, so the map needs no limit of its own. */
  #shardFor(name: string): ShardEntries {
    let shard = this.#shards.get(name);
    if (shard === undefined) {
      shard = { name, buckets: new Map(), bucketsByUrl: new Map(), entries: 0, bodyBytes: 0 };
      this.#shards.set(name, shard);
    }
    return shard;
  }

  #dropBucket(bucket: KeyVariants): void {
    for (const held of [...bucket.variants.values()]) this.#items.delete(held);
  }

  /** Makes an item the current one for its variant and the newest of its bucket. */
  #list(held: StoredItem): void {
    const { bucket, variant, item } = held;
    const { shard, variants } = bucket;
    if (variants.size === 0) {
      shard.buckets.set(bucket.key, bucket);
      const sameUrl = shard.bucketsByUrl.get(bucket.url);
      if (sameUrl === undefined) shard.bucketsByUrl.set(bucket.url, [bucket]);
      else sameUrl.push(bucket);
    }
    variants.delete(variant);
    variants.set(variant, held);
    account(shard, item, 1);
  }

  /** Removes an item from its bucket, unless a newer one has replaced it, and removes a bucket without variants. */
  #unlist(held: StoredItem): void {
    const { bucket, variant, item } = held;
    const { shard, variants } = bucket;
    account(shard, item, -1);
    if (variants.get(variant) === held) variants.delete(variant);
    if (variants.size > 0) return;
    shard.buckets.delete(bucket.key);
    const sameUrl = (shard.bucketsByUrl.get(bucket.url) ?? []).filter((other) => other !== bucket);
    if (sameUrl.length === 0) shard.bucketsByUrl.delete(bucket.url);
    else shard.bucketsByUrl.set(bucket.url, sameUrl);
  }
}

/** Copies a body that is a part of a larger buffer. Otherwise the whole buffer would stay in memory, uncounted. */
function withOwnBody(item: Entry): Entry {
  if (item.body === undefined) return item;
  return item.body.byteLength === item.body.buffer.byteLength ? item : { ...item, body: item.body.slice() };
}

/** Updates a shard's totals when an item is added (1) or removed (-1). */
function account(shard: ShardEntries, item: Entry, sign: 1 | -1): void {
  shard.entries += sign;
  shard.bodyBytes += sign * (item.body?.byteLength ?? 0);
}
