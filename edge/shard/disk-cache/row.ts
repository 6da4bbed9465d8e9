// The format of an entry on disk: a JSON head and the body. A row records its cache key, its route's storing policy and
// the addresses of alternative origins. So after a change of `ttl`, for example, old rows are no longer used.
//
// Each row also has its own `Vary`. A separate row for `Vary` would double the billed writes, and its eviction would
// leave outdated variants behind.

import { hash32, shortHash } from "../../../config/runtime/hash.ts";
import { memoizedFor } from "../../../config/runtime/memoized.ts";
import { parseJson } from "../../../config/runtime/parse-json.ts";
import type { Bytes, EpochMillis } from "../../../config/runtime/units.ts";
import type { PurgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { isImmutable } from "../../http/immutable.ts";
import type { Freshness, Policy, StoredResponse } from "../../http/stored-response.ts";
import { tagsOf } from "../../http/tags.ts";
import { DROPPED_AT_HEADER } from "../../http/validate.ts";
import type { ItemKey } from "../../store/entries.ts";
import { type Entry, purgeTargetOf } from "../../store/entry.ts";
import type { CacheKey } from "../../tier/tier.ts";
import type { SegmentSet } from "../../tier/wire.ts";

/** Where an entry belongs in its shard. */
export type RowKey = Omit<ItemKey, "shard">;

export interface DiskCacheRow {
  readonly id: number;
  readonly head: string;
  readonly body: Uint8Array | undefined;
}

/** A row whose body has not been read yet. */
export interface FoundRow<Head = string> {
  readonly id: number;
  readonly head: Head;
  /** Reads the body. Call this before anything changes the rows. */
  readonly body: () => Uint8Array | undefined;
}

export interface IdRange {
  readonly first: number;
  readonly last: number;
}

/**
 * The disk cache's rows, in storage that outlives the shard. All functions are synchronous and throw if the storage
 * fails.
 */
export interface DiskCacheRows {
  rowsIn(ids: IdRange): readonly FoundRow[];
  /** Writes all of `rows`, or none. */
  write(rows: readonly DiskCacheRow[]): void;
  /** At most `count` rows from `id` on, in ascending order. `size`: the bytes of a row's body. */
  rowsFrom(id: number, count: number): readonly { readonly id: number; readonly size: number }[];
  delete(id: number): void;
  deleteRange(ids: IdRange): void;
  /** The bytes that the rows take on disk. */
  readonly size: Bytes;
}

/** The JSON in `DiskCacheRow.head`. */
export interface RowHead extends RowKey {
  readonly v: 2;
  readonly otherAddresses?: Policy["otherAddresses"];
  readonly response: {
    readonly status: number;
    readonly fields: readonly (readonly [string, string])[];
    readonly terms: Freshness;
    readonly seen: Vector;
    readonly storedAt: EpochMillis;
    readonly segments?: SegmentSet | undefined;
    readonly objectBytes?: number | undefined;
    /** The version of the policy under which the response was stored. */
    readonly policy: string;
  };
}

/**
 * A row's id joins three hashes: of the URL (32 bits), the key (14) and the variant (6). So one range of ids deletes a
 * URL, and a smaller range finds all variants of a key. Clients choose variants, and six bits also limit a key to 64
 * variants.
 */
const KEYS_PER_URL = 2 ** 14;
const VARIANTS_PER_KEY = 2 ** 6;

const idsWith = (hash: number, ids: number): IdRange => ({ first: hash * ids, last: (hash + 1) * ids - 1 });

/** The id range of a URL's rows. After a rare hash collision, deleting the range also deletes another URL's rows. */
export const idsOfUrl = (url: string): IdRange => idsWith(hash32(url), KEYS_PER_URL * VARIANTS_PER_KEY);

export const keyHash = ({ key, url }: Pick<CacheKey, "key" | "url">): number =>
  hash32(url) * KEYS_PER_URL + (hash32(key) % KEYS_PER_URL);

/** Extracts the cache key's hash from a row id. */
export const keyHashOf = (id: number): number => Math.floor(id / VARIANTS_PER_KEY);

/** The ids of a key's rows. Other keys of its URL may have the same ids. */
export const idsOfKey = (rowKey: Pick<CacheKey, "key" | "url">): IdRange => idsWith(keyHash(rowKey), VARIANTS_PER_KEY);

/** The id of a variant's row. Rows contain key and variant, so a collision only costs one of the two entries. */
export const rowId = (rowKey: Pick<CacheKey, "key" | "url">, variant: string): number =>
  idsOfKey(rowKey).first + (hash32(`${rowKey.key}\n${variant}`) % VARIANTS_PER_KEY);

/** A name for a route's policy: equal policies have equal names. */
const versionOf = memoizedFor((policy: Policy) => shortHash(JSON.stringify({ ...policy, otherAddresses: undefined })));

/** An entry as a row, under the policy by which it was stored. */
export function rowOf({ key, url, vary, variant }: RowKey, entry: Entry, policy: Policy): DiskCacheRow {
  const { response, body, seen, storedAt, segments, objectBytes } = entry;
  const { status, headers, freshness } = response;
  const form = { segments, objectBytes };
  const stored = { status, fields: [...headers], terms: freshness, seen, storedAt, ...form, policy: versionOf(policy) };
  const head: RowHead = { v: 2, key, url, vary, variant, otherAddresses: policy.otherAddresses, response: stored };
  return { id: rowId({ key, url }, variant), head: JSON.stringify(head), body };
}

/** Parses a row's head; undefined if the head is damaged, or has another version of this format. */
export function parseHead(json: string): RowHead | undefined {
  const head = parseJson(json) as RowHead | null | undefined;
  return head?.v === 2 ? head : undefined;
}

/**
 * Whether a 304 leaves a row valid: tags, `Vary`, lifetimes and immutability are unchanged. The row then merely expires
 * too early.
 */
export const staysCurrent = (before: StoredResponse, after: StoredResponse): boolean =>
  rulesOf(before) === rulesOf(after) && before.headers.has(DROPPED_AT_HEADER) === after.headers.has(DROPPED_AT_HEADER);

const rulesOf = ({ status, headers, freshness }: StoredResponse): string =>
  JSON.stringify([
    { ...freshness, bornAt: 0, retainedFor: undefined },
    headers.get("vary"),
    tagsOf(headers),
    isImmutable({ status, headers }),
  ]);

/**
 * Whether a row's entry was stored under the route's present policy, and none of the route's origins has moved since.
 */
export const isUsable = (head: RowHead, policy: Policy): boolean =>
  (head.response.policy === versionOf(policy) || differsOnlyForCookies(head, policy)) && !hasMoved(head, policy);

/**
 * Whether a row's policy differs from `policy` only in having `storeSetCookie: "explicit"`, as in rows that the first
 * releases stored by default. Rows with `Set-Cookie` never qualify.
 */
const differsOnlyForCookies = ({ response }: RowHead, policy: Policy): boolean =>
  response.policy === versionOf({ ...policy, storeSetCookie: "explicit" }) &&
  response.fields.every(([name]) => name !== "set-cookie");

/** Whether an origin's address has changed since the row was stored. Adding or removing an origin does not count. */
const hasMoved = ({ otherAddresses: before = [] }: RowHead, { otherAddresses: now = [] }: Policy): boolean =>
  before.some(([origin, address]) => now.some(([name, present]) => name === origin && present !== address));

/** The entry in a usable row. `target`: the purge target, if the row does not provide it. */
export function entryOf(
  { url, response }: RowHead,
  body: Uint8Array | undefined,
  target: PurgeTarget | undefined,
): Entry {
  const { status, terms: freshness, seen, storedAt, segments, objectBytes } = response;
  const headers = HeadersList.from(response.fields);
  return {
    kind: "entry",
    response: { status, headers, freshness },
    body,
    segments,
    objectBytes,
    seen,
    target: target ?? purgeTargetOf(url, { status, headers }),
    storedAt,
    checkedVersion: -1,
    uses: 1,
    isOnDisk: true,
  };
}
