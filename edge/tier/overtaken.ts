// A fetch is *overtaken* if a hard purge matches its response before that is released. Its requests then share one
// repetition. If purges come faster than the origin responds, that is overtaken too, and a third fetch would be no
// better:
//
// 1. Ann requests /news. The fetch begins, and a purge overtakes it.
// 2. The repetition begins. Bob arrives, and joins it.
// 3. Another purge overtakes it. Ann takes the response, as she would without a CDN. Bob waits for his own repetition.
//
// Invariant: such a response is never stored, and goes only to requests that were waiting before the origin was
// contacted. So it is newer than every purge that was complete when they arrived. Tiers exchange durations, because
// clocks differ.

import { type EpochMillis, epochMillis, type Millis } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../../control-plane/purge/limits.ts";
import type { UpstreamResponse } from "./tier.ts";

/**
 * A lower bound, by this node's clock, for a duration that another node has measured. It allows for clock drift, and
 * may be negative.
 */
export const atLeast = (time: Millis): number => Math.floor(time - 2 * PURGE_LIMITS.driftMargin * Math.abs(time));

/**
 * The earliest instant, by this node's clock, at which the origin can have been contacted for this response. Undefined
 * if its body was stored before, as for a hit or a 304.
 */
export function fetchedAt({ status, meta, madeOf, requestAt }: UpstreamResponse): EpochMillis | undefined {
  if (status === 304 && meta?.overtaken === undefined) return undefined;
  if (meta === undefined || madeOf === "under-way") return requestAt;
  return meta.fetchedAfter === undefined ? undefined : epochMillis(requestAt + atLeast(meta.fetchedAfter));
}

/** Whether the origin was certainly contacted for this response after `instant`. */
export function wasFetchedAfter(response: UpstreamResponse, instant: number): boolean {
  const at = fetchedAt(response);
  // mutant: overtaken-for-later-requests, with at !== undefined
  return at !== undefined && instant < at;
}
