// Predicts a new URL from others with the same path. Long polls and beacons never repeat a URL, so each request would
// be a scout. If /poll?t=1, ?t=2 and ?t=3 were private, /poll?t=4 goes straight to the origin. One ordinary cacheable
// URL turns this off for its path.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { HeadersList } from "../http/headers-list.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { GUESTS, markersFor, PRIVATE_IDLE_MILLIS } from "./hit-for-pass.ts";
import { type Known, NOTHING_KNOWN } from "./known.ts";
import type { Observation } from "./learn.ts";
import { withoutContent } from "./outline.ts";
import type { PrivateReason } from "./reasons.ts";

/** After this many private URLs of a path, and no cacheable one, its new URLs are expected to be private. */
export const PRIVATE_URLS_OF_PATH = 3;

export type KnownPath = { readonly at: EpochMillis } & (
  | { readonly kind: "private"; readonly reason: PrivateReason; readonly urls: number; readonly isHtml: boolean }
  /**
   * The path's URLs with these query parameter names are cacheable long polls. They skip the scout, which would double
   * each wait.
   */
  | { readonly kind: "held"; readonly names: string; readonly outline: ResponseOutline }
  | { readonly kind: "cacheable" }
);

/** Guesses whether a new URL is private or a long poll, from other URLs that differ only in their query. */
export function guessFrom(
  path: KnownPath | undefined,
  url: string,
  { headers, hasOwnCookie }: { readonly headers: HeadersList; readonly hasOwnCookie: boolean },
  now: EpochMillis,
): Known {
  // mutant: no-path-predictor
  if (path === undefined || now - path.at >= PRIVATE_IDLE_MILLIS) return NOTHING_KNOWN;
  if (path.kind === "held" && path.names === namesOf(url)) {
    return { ...NOTHING_KNOWN, fills: { kind: "scouted", scout: path.outline } };
  }
  if (path.kind !== "private" || path.urls < PRIVATE_URLS_OF_PATH) return NOTHING_KNOWN;
  // Predict nothing for what may be a crawler with cookies. As a private request it would skip the origin's limiter
  // (limited.ts); as a scout it waits there.
  if (path.isHtml && hasOwnCookie && headers.get("sec-fetch-site") !== "same-origin") return NOTHING_KNOWN;
  const { reason, at, isHtml } = path;
  return {
    ...NOTHING_KNOWN,
    markers: [{ reason, at, isHtml, group: GUESTS, weight: "success", isConfirmed: true, dueAt: at }],
  };
}

/** What is known of a path after an observation at one of its URLs. `before`: what was known of that URL. */
export function learnOfPath(
  known: KnownPath | undefined,
  observation: Observation,
  { url, before }: { readonly url: string; readonly before: Known },
  now: EpochMillis,
): KnownPath | undefined {
  const path = known !== undefined && now - known.at < PRIVATE_IDLE_MILLIS ? known : undefined;
  switch (observation.kind) {
    case "private": {
      const { response, visitor, isHtml } = observation;
      // Visitors with `_ga` share the guests' record. That `Vary: Cookie` refuses them says nothing about guests.
      if (response.reason === "cookie" && !visitor.hasOwnCookie) return known;
      const isNewEvidence =
        markersFor(before.markers, visitor).length === 0 &&
        ["success", "held"].includes(response.weight) &&
        !response.unless;
      if (!isNewEvidence || (path !== undefined && path.kind !== "private")) return known;
      return { kind: "private", reason: response.reason, urls: (path?.urls ?? 0) + 1, isHtml, at: now };
    }
    case "passed":
      return path?.kind === "private" ? { ...path, at: now } : known;
    case "shared":
      if (!observation.isLongPoll) return path?.kind === "held" ? known : { kind: "cacheable", at: now };
      return longPollPath(url, observation.outline, now);
    case "cacheable":
      return path?.kind === "held" ? known : { kind: "cacheable", at: now };
    case "fill-differs":
      return { kind: "cacheable", at: now };
    default:
      return known;
  }
}

/** Describes a path that serves long polls with cacheable responses, so that similar URLs can skip the scout. */
export const longPollPath = (url: string, outline: ResponseOutline, at: EpochMillis): KnownPath => ({
  kind: "held",
  names: namesOf(url),
  outline: withoutContent(outline),
  at,
});

const namesOf = (url: string): string => url.slice(url.indexOf("?")).replace(/=[^&]*/g, "");
