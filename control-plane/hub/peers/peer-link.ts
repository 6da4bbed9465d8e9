// The state of a hub's exchange with one other region's hub: messages in flight, since when it has been silent, and
// whether to send new events now. The first event goes at once. Those that follow within a short interval are batched
// at its end, so that hundreds of purges a second are few messages and none waits for a response.

import { LIMITS } from "../../../config/limits.ts";
import { type EpochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { Vector } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";

/**
 * The pause between two pushes to one peer. New events are batched meanwhile, so hundreds a second take about fifty
 * messages.
 */
export const GOSSIP_PAUSE_MILLIS = 20;

export interface PeerLink {
  /** The vector that the peer will have once all messages in flight have arrived. The next message starts after it. */
  sent: Vector;
  inFlight: number;
  /** When new events were last sent. */
  pushedAt?: EpochMillis;
  /** Whether new events are being batched until the next push. */
  isPausing: boolean;
  /** When a query last failed. A message from the peer clears it: the link may work again. */
  failedAt?: EpochMillis;
  /** When a query last failed. Unlike `failedAt`, this is never cleared. */
  lastFailedAt?: EpochMillis;
  /** When the peer last responded to a query. */
  respondedAt?: EpochMillis;
  /** When the first query of the current run of failures was sent. */
  silentSince?: EpochMillis;
}

/** A link to a hub that is known to have `held`. */
export const newLink = (held: Vector): PeerLink => ({ sent: held, inFlight: 0, isPausing: false });

export function noteResponse(link: PeerLink, now: EpochMillis): void {
  link.failedAt = undefined;
  link.silentSince = undefined;
  link.respondedAt = now;
}

export function noteFailure(link: PeerLink, requestedAt: EpochMillis, now: EpochMillis): void {
  link.failedAt = now;
  link.lastFailedAt = now;
  link.silentSince ??= requestedAt;
}

/**
 * Whether another message may be sent. A failing peer gets one at a time, since each would carry everything that it
 * lacks.
 */
export function isOpen({ isPausing, inFlight, silentSince: since }: PeerLink): boolean {
  return !isPausing && inFlight < (since === undefined ? HUB_LIMITS.gossipInFlight : 1);
}

/** The time left until new events may be pushed to the peer again. */
export function pauseLeft({ pushedAt }: PeerLink, now: EpochMillis): Millis {
  // A clock that was set back extends no pause.
  if (pushedAt === undefined || now < pushedAt) return millis(0);
  return millis(Math.max(0, pushedAt + GOSSIP_PAUSE_MILLIS - now));
}

/**
 * Whether the peer failed so recently that waiting for it is pointless. After a longer time without queries it may have
 * recovered.
 */
export function isFailing({ silentSince: since, lastFailedAt }: PeerLink, now: EpochMillis): boolean {
  if (since === undefined || lastFailedAt === undefined) return false;
  return now >= lastFailedAt && now - lastFailedAt <= LIMITS.hearingMillis;
}

/**
 * Since when queries over this link have failed; undefined if the last one got a response, or if none failed within
 * `hearingMillis`, since an old failure says nothing about the link now.
 */
export const silentSince = (link: PeerLink, now: EpochMillis): EpochMillis | undefined =>
  isFailing(link, now) ? link.silentSince : undefined;

/**
 * Whether monitoring should probe the peer: nothing is in flight, and there is no recent response or very recent
 * failure.
 */
export function isUntried({ inFlight, respondedAt, lastFailedAt }: PeerLink, now: EpochMillis): boolean {
  const isWithin = (at: EpochMillis | undefined, duration: number): boolean =>
    at !== undefined && now >= at && now - at < duration;
  return (
    inFlight === 0 &&
    !isWithin(respondedAt, LIMITS.hearingMillis / 2) &&
    !isWithin(lastFailedAt, HUB_LIMITS.hearRetryMillis)
  );
}
