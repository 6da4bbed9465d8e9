// Counts the entries that a full cache has evicted or refused, in memory or on disk. Fresh victims and refusals show
// that the cache is too small. Expired victims only show that TTLs are short. A purge is not an eviction, so purged
// entries are counted separately.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Verdict } from "../../control-plane/purge/purge-set.ts";
import { ttlOf } from "../http/stored-response.ts";
import type { Entry } from "./entry.ts";

export interface EvictionCounts {
  /** Entries evicted while they could still be served without the origin. */
  fresh: number;
  /** Entries evicted after their TTL or a soft purge. */
  expired: number;
  /** Entries dropped to make room, after a hard purge had invalidated them. */
  purged: number;
  /** New entries for which no room was made. */
  refused: number;
}

export const noEvictions = (): EvictionCounts => ({ fresh: 0, expired: 0, purged: 0, refused: 0 });

/** Counts an entry that was dropped to make room. `verdict`: whether a purge has invalidated the entry. */
export function countVictim(counts: EvictionCounts, victim: Entry, verdict: Verdict, now: EpochMillis): void {
  // A segment has no TTL of its own, and outlasts each revalidation of its file.
  const isSegment = victim.objectBytes !== undefined;
  const isFresh = isSegment || (verdict === "alive" && ttlOf(victim.response.freshness, now) > 0);
  counts[verdict === "hard" ? "purged" : isFresh ? "fresh" : "expired"] += 1;
}
