// How the memory of an isolate is divided. The platform gives an isolate 128 MB, and resets it beyond that, with every
// request in it. Shards, hub and edge of a region may share one, so everything that grows has a share of `memoryMiB`.
// What the budget leaves of the 128 MB is for the code, for requests that the edge sends straight to an origin, for the
// runtime's own part of requests that wait at the edge (under 3 KB each), and for garbage that V8 has not collected
// yet.
//
// | share      | of 96 MiB | what holds it                                          | beyond it                                   |
// |------------|-----------|--------------------------------------------------------|---------------------------------------------|
// | entries    |        40 | stored responses, and which URLs are shareable         | large and rarely used ones are evicted      |
// | flights    |        16 | waiting requests, their contents, bodies on their way  | entries are evicted for them; then 503      |
// | encoders   |         8 | compression and decompression                          | text is sent plain                          |
// | purges     |        16 | purge sets of the region's shards and of its hub       | older scopes are folded, and leave hashes   |
// | copies     |         8 | the edge's copies of responses                         | large and rarely used ones are evicted      |
// | leases     |         2 | what edges check copies by, and which were granted     | copies need a confirmation                  |
// | rates      |         4 | clients' rates                                         | the rate that was idle longest is dropped   |
// | shards     |         2 | what each of 256 shards needs, even if it is empty     | the configuration is refused                |
//
// The purge hashes borrow up to 8 MiB from the entries, so a site with few purges sets nothing aside for them. With
// `eviction: "lru"`, the least recently used entries and copies are evicted, and the disks' order borrows 1 MiB.

import { LIMITS } from "../../limits.ts";
import { type Bytes, bytes, MiB } from "../units.ts";

/**
 * The division of the memory that remains after `LIMITS.memoryFixed`. Stored responses get most, because they save
 * origin requests.
 */
const MEMORY_PARTS = { entries: 5 / 8, flights: 2 / 8, encoders: 1 / 8 };

/** The bytes that each part may hold; together `memoryMiB`. */
export type MemoryShares = Readonly<Record<keyof typeof LIMITS.memoryFixed | keyof typeof MEMORY_PARTS, Bytes>>;

const MIN_ENTRY_SHARE = sharesOf(LIMITS.memoryMiB.min).entries;

/** Divides a budget: the fixed shares come first, and the others divide the rest. */
export function sharesOf(memoryMiB: number): MemoryShares {
  const fixed = LIMITS.memoryFixed as Pick<MemoryShares, keyof typeof LIMITS.memoryFixed>;
  const rest = Object.values(fixed).reduce<number>((left, share) => left - share, memoryMiB * MiB);
  const { entries, flights, encoders } = MEMORY_PARTS;
  return {
    entries: bytes(rest * entries),
    flights: bytes(rest * flights),
    encoders: bytes(rest * encoders),
    ...fixed,
  };
}

/**
 * How many bytes are taken from the memory for stored responses to hold the hashes of folded purges. The shards'
 * `hashes` count twice, because a hub in the same isolate may have its own. Stored responses always keep enough room
 * for the largest response. So with `memoryMiB` below 61, the hashes can exceed the budget by up to 8 MiB.
 */
export const lentToHashes = ({ entries }: MemoryShares, hashes: Bytes): Bytes =>
  bytes(Math.min(2 * hashes, entries - MIN_ENTRY_SHARE));

/** Why a value of `memoryMiB` is invalid, as the phrase that follows the setting's name; undefined if it is valid. */
export function whyNoBudget(memoryMiB: number): string | undefined {
  const { min, max } = LIMITS.memoryMiB;
  if (memoryMiB < min) {
    return `must be ${min} or more: 32 are for purges, copies at the edge, rates and shards, and the largest response has to fit into the rest`;
  }
  if (memoryMiB > max)
    return `must be ${max} or less: the platform resets an isolate beyond 128 MB, code and garbage included`;
  return undefined;
}
