// Which visitors go straight to the origin, because others like them got private responses. A mark is for a *cohort*:
// the visitors whose traits have the same names. So one user's account page does not end sharing for guests. The
// guests' mark holds for all, because a fill is a guest's request.
//
// A mark lets a crowd pass, so one response makes one that lasts only if nobody should wait for a second:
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
const MOST_MARKS = 16;

export const GUESTS = "guests";

export interface PrivateResponse {
  readonly reason: PrivateReason;
  readonly weight: "status" | "success" | "held";
  /** It says nothing about visitors for whom these cookies are as the origin wants them (`missesCookies`). */
  readonly unless?: readonly string[] | undefined;
}

export interface PrivateMark extends PrivateResponse {
  readonly cohort: string;
  /** Whether an earlier response was private too, or a request that waited has followed this one. */
  readonly isConfirmed: boolean;
  readonly at: EpochMillis;
}

type Marks = readonly PrivateMark[];

/** The visitors who are expected to get private responses if this one does. */
export function cohortOf({ traits, unkeyed, isCrossOrigin }: VisitorFacts): string {
  const names = [...traits.map(({ name }) => name).sort(), ...(isCrossOrigin ? ["origin"] : [])];
  if (names.length > 0) return `${hash32(names.join())}`;
  return unkeyed === "usual" || unkeyed === "nothing" ? GUESTS : unkeyed;
}

/** The marks that concern a visitor, also those that let nobody pass any more. */
export function marksFor(marks: Marks, visitor: VisitorFacts): Marks {
  if (marks.length === 0) return marks;
  const cohorts = [cohortOf(visitor), GUESTS];
  return marks.filter(
    ({ cohort, unless }) => cohorts.includes(cohort) && (unless === undefined || missesCookies(visitor, unless)),
  );
}

/** Why a visitor goes straight to the origin; undefined if it does not. */
export const privateBy = (
  marks: Marks,
  visitor: VisitorFacts,
  hasWaited: boolean,
  now: EpochMillis,
): PrivateReason | undefined =>
  marksFor(marks, visitor).find((mark) => isLive(mark, now) && holds(mark, hasWaited))?.reason;

/** Why the last response for such a visitor was private, even if its mark lets nobody pass. */
export const lastReason = (marks: Marks, visitor: VisitorFacts, now: EpochMillis): PrivateReason | undefined =>
  marksFor(marks, visitor).find((mark) => isLive(mark, now))?.reason;

/** Adds a visitor's private response. */
export function marked(marks: Marks, visitor: VisitorFacts, response: PrivateResponse, now: EpochMillis): Marks {
  const cohort = cohortOf(visitor);
  const isConfirmed = marks.some((mark) => mark.cohort === cohort && isLive(mark, now));
  const others = marks.filter((mark) => mark.cohort !== cohort);
  return [{ ...response, cohort, isConfirmed, at: now }, ...others].slice(0, MOST_MARKS);
}

/** A visitor has passed. If its own response is cacheable, its edge reports that. */
export function used(marks: Marks, visitor: VisitorFacts, now: EpochMillis): Marks {
  const own = marksFor(marks, visitor).filter((mark) => isLive(mark, now));
  const use = (mark: PrivateMark): PrivateMark => ({
    ...mark,
    isConfirmed: mark.isConfirmed || mark.weight === "success",
    at: now,
  });
  return marks.map((mark) => (own.includes(mark) ? use(mark) : mark));
}

/** A visitor's response was cacheable. That ends its own mark. A member's response says nothing about guests. */
export function unmarked(marks: Marks, visitor: VisitorFacts, isLikeGuest: boolean): Marks {
  const cohort = cohortOf(visitor);
  const ended = marksFor(marks, visitor).filter((mark) => isLikeGuest || mark.cohort === cohort);
  return marks.filter((mark) => !ended.includes(mark));
}

/** A fill has got a response that guests may share. */
export const unmarkedForGuests = (marks: Marks): Marks =>
  marks.filter(({ cohort }) => cohort !== GUESTS && cohort !== "fields");

/** After a purge, no mark lets anybody pass. */
export const lapsed = (marks: Marks): Marks => marks.map((mark) => ({ ...mark, at: epochMillis(0) }));

const isLive = ({ at }: PrivateMark, now: EpochMillis): boolean => now - at < PRIVATE_IDLE_MILLIS;

function holds({ weight, isConfirmed }: PrivateMark, hasWaited: boolean): boolean {
  switch (weight) {
    case "status":
      return isConfirmed && hasWaited;
    case "success":
      return isConfirmed || hasWaited;
    case "held":
      return true;
  }
}
