// Large objects whose origins were seen to ignore `Range`, as RFC 9110 section 14.2 allows. Fetching their segments one
// by one would transfer the whole object each time, so the segments are split from one whole body instead. A wrong
// entry, or a missing one, costs time but never correctness: if an origin ignores only some ranges, it is asked for the
// rest of the object in one piece.

import { hash32 } from "../../../config/hash.ts";
import { setLatest } from "../../../config/set-latest.ts";
import { segmentKey } from "../../segments/segments.ts";
import type { SegmentSet } from "../../tier/wire.ts";
import { SHARD_LIMITS } from "../limits.ts";

/** The key that all segments of an object share; `key` is the object's cache key. */
export const setKey = (key: string, set: SegmentSet): string => segmentKey(key, { ...set, index: -1 });

/** The objects that one shard remembers, by a hash of `setKey`, since URLs may be long. */
export class UnrangedObjects {
  readonly #hashes = new Map<number, true>();

  has(id: string): boolean {
    return this.#hashes.has(hash32(id));
  }

  add(id: string): void {
    setLatest(this.#hashes, hash32(id), true, SHARD_LIMITS.unrangedObjects);
  }
}
