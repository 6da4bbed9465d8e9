// What a full cache has dropped or refused, in memory or on disk. Fresh victims and refusals show that the cache is too
// small, and expired victims only that TTLs are short. A purge is no eviction, so purged entries are counted apart.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Verdict } from "../../control-plane/purge/purge-set.ts";
import { ttlOf } from "../http/stored-response.ts";
import type { Entry } from "./entry.ts";

export interface EvictionCounts {
  /** Evicted while they could still be served without the origin. */
  fresh: number;
  /** Evicted after their TTL or a soft purge. */
  expired: number;
  /** Dropped for room, after a hard purge had invalidated them. */
  purged: number;
  /** New entries for which no room was made. */
  refused: number;
}

/** Counts that begin at zero. */
export const noEvictions = (): EvictionCounts => ({ fresh: 0, expired: 0, purged: 0, refused: 0 });

/** Counts an entry that was dropped for room. `verdict`: whether a purge has invalidated it. */
export function countVictim(counts: EvictionCounts, victim: Entry, verdict: Verdict, now: EpochMillis): void {
  // A segment has no TTL of its own, and outlasts each revalidation of its file.
  const isSegment = victim.objectBytes !== undefined;
  const isFresh = isSegment || (verdict === "alive" && ttlOf(victim.response.freshness, now) > 0);
  counts[verdict === "hard" ? "purged" : isFresh ? "fresh" : "expired"] += 1;
}
