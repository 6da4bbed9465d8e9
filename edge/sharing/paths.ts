// Long polls and beacons never repeat a URL, so nothing would ever be known of one. A new URL with a query therefore
// begins with what the other URLs of its path have shown. A path that has had one ordinary cacheable URL shows nothing.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { GUESTS, markersFor, PRIVATE_IDLE_MILLIS } from "./hit-for-pass.ts";
import { type Known, NOTHING_KNOWN } from "./known.ts";
import type { Observation } from "./learn.ts";
import { withoutContent } from "./outline.ts";
import type { PrivateReason } from "./reasons.ts";

/** After this many private URLs of a path, and no cacheable one, its new URLs are expected to be private. */
export const PRIVATE_URLS_OF_PATH = 3;

export type KnownPath = { readonly at: EpochMillis } & (
  | { readonly kind: "private"; readonly reason: PrivateReason; readonly urls: number }
  /** A shared long poll with these names of parameters. A scout before each round would double the wait. */
  | { readonly kind: "held"; readonly names: string; readonly outline: ResponseOutline }
  | { readonly kind: "cacheable" }
);

/** What a new URL of the path begins with. */
export function guessFrom(path: KnownPath | undefined, url: string, now: EpochMillis): Known {
  if (path === undefined || now - path.at >= PRIVATE_IDLE_MILLIS) return NOTHING_KNOWN;
  if (path.kind === "held" && path.names === namesOf(url)) {
    return { ...NOTHING_KNOWN, fills: { kind: "scouted", scout: path.outline } };
  }
  if (path.kind !== "private" || path.urls < PRIVATE_URLS_OF_PATH) return NOTHING_KNOWN;
  const { reason, at } = path;
  return { ...NOTHING_KNOWN, markers: [{ reason, at, group: GUESTS, weight: "success", isConfirmed: true }] };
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
      const { response, visitor } = observation;
      const isNews =
        markersFor(before.markers, visitor).length === 0 && response.weight !== "status" && !response.unless;
      if (!isNews || (path !== undefined && path.kind !== "private")) return known;
      return { kind: "private", reason: response.reason, urls: (path?.urls ?? 0) + 1, at: now };
    }
    case "referred":
      return path?.kind === "private" ? { ...path, at: now } : known;
    case "shared":
      if (!observation.isLongPoll) return path?.kind === "held" ? known : { kind: "cacheable", at: now };
      return { kind: "held", names: namesOf(url), outline: withoutContent(observation.outline), at: now };
    case "cacheable":
      return path?.kind === "held" ? known : { kind: "cacheable", at: now };
    case "fill-differs":
      return { kind: "cacheable", at: now };
    default:
      return known;
  }
}

const namesOf = (url: string): string => url.slice(url.indexOf("?")).replace(/=[^&]*/g, "");
