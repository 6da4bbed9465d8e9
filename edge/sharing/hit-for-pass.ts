// Which visitors go straight to the origin, because others like them got private responses. A marker is for a *group*:
// the visitors whose traits have the same names. So one user's account page does not end sharing for guests. The
// guests' marker holds for all, because a fill is a guest's request.
//
// A marker lets a crowd pass, so one response makes one that lasts only if nobody should wait for a second:
//
// | the private response                    | the first holds for   | the second in a row holds for |
// |-----------------------------------------|-----------------------|-------------------------------|
// | `status`: an early 404, a refused robot | nobody                | those who waited              |
// | `success`                               | those who waited      | all, while it is used         |
// | `held`: a long poll                     | all, while it is used |                               |

import { hash32 } from "../../config/runtime/hash.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { missesCookies } from "./guest-cookies.ts";
import type { PrivateReason } from "./reasons.ts";
import type { VisitorFacts } from "./visitor.ts";

/** A private URL that nobody has requested for this long needs a scout again. Long polls return sooner. */
export const PRIVATE_IDLE_MILLIS = 120_000;
/** Cohorts of one URL. One that is forgotten costs a scout. */
const MOST_MARKERS = 16;

export const GUESTS = "guests";

export interface PrivateResponse {
  readonly reason: PrivateReason;
  readonly weight: "status" | "success" | "held";
  /** It says nothing about visitors for whom these cookies are as the origin wants them (`missesCookies`). */
  readonly unless?: readonly string[] | undefined;
}

export interface HitForPass extends PrivateResponse {
  readonly group: string;
  /** Whether an earlier response was private too, or a request that waited has followed this one. */
  readonly isConfirmed: boolean;
  readonly at: EpochMillis;
}

type Markers = readonly HitForPass[];

/** The visitors who are expected to get private responses if this one does. */
export function visitorGroupOf({ traits, unkeyed, isCrossOrigin }: VisitorFacts): string {
  const names = [...traits.map(({ name }) => name).sort(), ...(isCrossOrigin ? ["origin"] : [])];
  if (names.length > 0) return `${hash32(names.join())}`;
  return unkeyed === "usual" || unkeyed === "nothing" ? GUESTS : unkeyed;
}

/** The markers that concern a visitor, also those that let nobody pass any more. */
export function markersFor(markers: Markers, visitor: VisitorFacts): Markers {
  if (markers.length === 0) return markers;
  const groups = [visitorGroupOf(visitor), GUESTS];
  return markers.filter(
    ({ group, unless }) => groups.includes(group) && (unless === undefined || missesCookies(visitor, unless)),
  );
}

/** Why a visitor goes straight to the origin; undefined if it does not. */
export const privateBy = (
  markers: Markers,
  visitor: VisitorFacts,
  hasWaited: boolean,
  now: EpochMillis,
): PrivateReason | undefined =>
  markersFor(markers, visitor).find((marker) => isLive(marker, now) && holds(marker, hasWaited))?.reason;

/** Why the last response for such a visitor was private, even if its marker lets nobody pass. */
export const lastReason = (markers: Markers, visitor: VisitorFacts, now: EpochMillis): PrivateReason | undefined =>
  markersFor(markers, visitor).find((marker) => isLive(marker, now))?.reason;

/** Adds a visitor's private response. */
export function marked(markers: Markers, visitor: VisitorFacts, response: PrivateResponse, now: EpochMillis): Markers {
  const group = visitorGroupOf(visitor);
  const isConfirmed = markers.some((marker) => marker.group === group && isLive(marker, now));
  const others = markers.filter((marker) => marker.group !== group);
  return [{ ...response, group, isConfirmed, at: now }, ...others].slice(0, MOST_MARKERS);
}

/** A visitor has passed. If its own response is cacheable, its edge reports that. */
export function used(markers: Markers, visitor: VisitorFacts, now: EpochMillis): Markers {
  const own = markersFor(markers, visitor).filter((marker) => isLive(marker, now));
  const use = (marker: HitForPass): HitForPass => ({
    ...marker,
    isConfirmed: marker.isConfirmed || marker.weight === "success",
    at: now,
  });
  return markers.map((marker) => (own.includes(marker) ? use(marker) : marker));
}

/** A visitor's response was cacheable. That ends its own marker. A member's response says nothing about guests. */
export function unmarked(markers: Markers, visitor: VisitorFacts, isLikeGuest: boolean): Markers {
  const group = visitorGroupOf(visitor);
  const ended = markersFor(markers, visitor).filter((marker) => isLikeGuest || marker.group === group);
  return markers.filter((marker) => !ended.includes(marker));
}

/** A fill has got a response that guests may share. */
export const unmarkedForGuests = (markers: Markers): Markers =>
  markers.filter(({ group }) => group !== GUESTS && group !== "fields");

/** After a purge, no marker lets anybody pass. */
export const lapsed = (markers: Markers): Markers => markers.map((marker) => ({ ...marker, at: epochMillis(0) }));

const isLive = ({ at }: HitForPass, now: EpochMillis): boolean => now - at < PRIVATE_IDLE_MILLIS;

function holds({ weight, isConfirmed }: HitForPass, hasWaited: boolean): boolean {
  switch (weight) {
    case "status":
      return isConfirmed && hasWaited;
    case "success":
      return isConfirmed || hasWaited;
    case "held":
      return true;
  }
}
