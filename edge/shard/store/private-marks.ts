// Which visitors go straight to the origin, because others like them got private responses. A mark is for an *audience*:
// the visitors of one variant whose traits have the same names. So one user's account page does not end sharing for
// guests. The guests' mark holds for all, because a shared fill is a guest's request.
//
// A mark lets a crowd pass, so one response never makes one that lasts:
//
// | the private response                     | the first holds for | the second in a row holds for |
// |------------------------------------------|---------------------|-------------------------------|
// | `success`                                | those who waited    | all, while it is used         |
// | `status`: an early 404, a refused robot  | nobody              | those who waited              |
// | `visitor`: cacheable, but not the shared | those who waited    | those who waited              |
// | `lasting`: a long poll, a guest cookie   | all, while it is used                               |
// | `fill`: unlike what visitors got         | all, for ten seconds                                |

import { hash32 } from "../../../config/runtime/hash.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { PrivateReason } from "../../sharing/decision.ts";
import { missesCookies } from "../../sharing/guest-cookies.ts";
import type { VisitorFacts } from "../../sharing/visitor.ts";
import { type Evidence, type Hints, type HintTable, isUnpurged, type Predicted, type Present } from "./hints.ts";

/** A private URL that nobody has requested for this long needs a scout again. Long polls return sooner. */
export const PRIVATE_IDLE_MILLIS = 120_000;
/** After this many private URLs of a path, and no shareable one, its new URLs are expected to be private. */
export const PRIVATE_URLS_OF_PATH = 3;
/** How long visitors are private after a fill that was unlike their responses. */
export const FILL_DIFFERS_MILLIS = 10_000;

export const GUESTS = "guests";

export interface PrivateResponse extends Evidence {
  readonly reason: PrivateReason;
  readonly weight: "success" | "status" | "visitor" | "lasting" | "fill";
  /** It says nothing about visitors for whom these cookies are as the origin wants them (`missesCookies`). */
  readonly unless?: readonly string[] | undefined;
}

interface Mark extends PrivateResponse {
  /** Whether an earlier response was private too, or a request that waited has confirmed this one. */
  isConfirmed: boolean;
  at: EpochMillis;
}

/** Of all URLs with one path: how many were private, or that one was not. */
interface PathMark extends Evidence {
  readonly reason?: PrivateReason;
  readonly count: number;
  at: EpochMillis;
}

/** The visitors who are expected to get private responses if this one does. */
export function audienceOf({ traits, unkeyed, isCrossOrigin }: VisitorFacts): string {
  const names = [...traits.map(({ name }) => name).sort(), ...(isCrossOrigin ? ["origin"] : [])];
  if (names.length > 0) return `${hash32(names.join())}`;
  return unkeyed === "usual" || unkeyed === "nothing" ? GUESTS : unkeyed;
}

/** `place` is a request's key and variant. */
export class PrivateMarks {
  readonly #marks: HintTable<Mark>;
  readonly #paths: HintTable<PathMark>;

  constructor(hints: Hints) {
    this.#marks = hints.table("mark");
    this.#paths = hints.table("path");
  }

  /** Why a request is private. `isMarked`: the last such response was, so only a scout can show that it no longer is. */
  of(request: Predicted, place: string, present: Present): { privateBy?: PrivateReason; isMarked: boolean } {
    const marks = this.#marksFor(request, place).map(([, mark]) => mark);
    const live = marks.find((mark) => isRecent(mark, request, present) && holdsFor(mark, request, present.now));
    if (live === undefined) return { isMarked: marks.length > 0 };
    // If the request's own response is cacheable, its edge reports that.
    if (live.weight === "success") live.isConfirmed = true;
    if (live.weight !== "fill") live.at = present.now;
    return { privateBy: live.reason, isMarked: true };
  }

  /** Why the last response for such a request was private, even if its mark lets nobody pass. */
  lastReason(request: Predicted, place: string, present: Present): PrivateReason | undefined {
    return this.#marksFor(request, place).find(([, mark]) => isRecent(mark, request, present))?.[1].reason;
  }

  /** Long polls and beacons never repeat a URL. So a new URL counts as private if all others of its path were. */
  guessByPath(request: Predicted, present: Present): PrivateReason | undefined {
    const mark = this.#paths.get(pathIdOf(request) ?? "");
    if (mark === undefined || mark.count < PRIVATE_URLS_OF_PATH || !isRecent(mark, request, present)) return undefined;
    mark.at = present.now;
    return mark.reason;
  }

  add(request: Predicted, place: string, audience: string, response: PrivateResponse, present: Present): void {
    const id = `${audience} ${place}`;
    const earlier = this.#marks.get(id);
    const isConfirmed = earlier !== undefined && isRecent(earlier, request, present);
    this.#marks.set(id, { ...response, isConfirmed });
    const path = pathIdOf(request);
    const { weight, unless, reason, seen, tags, at } = response;
    if (path === undefined || earlier !== undefined || unless !== undefined) return;
    if (weight !== "success" && weight !== "lasting") return;
    const ofPath = this.#paths.get(path);
    const known = ofPath !== undefined && isRecent(ofPath, request, present) ? ofPath : undefined;
    if (known === undefined || known.count > 0) {
      this.#paths.set(path, { reason, seen, tags, at, count: (known?.count ?? 0) + 1 });
    }
  }

  /** A visitor's response was cacheable. That ends its marks, unless a fill has just been unlike such a response. */
  remove(request: Predicted, place: string, status: number, present: Present): void {
    const own = `${audienceOf(request.visitor)} ${place}`;
    for (const [id, mark] of this.#marksFor(request, place)) {
      const isLive = isRecent(mark, request, present);
      const isSecond = isLive && mark.reason === "fill-differs" && mark.weight === "status" && status >= 300;
      if (isSecond) this.#marks.set(id, { ...mark, weight: "fill", at: present.now });
      else if (!isLive || !holdsFor(mark, request, present.now) || (id === own && mark.weight !== "fill"))
        this.#marks.delete(id);
    }
    this.#markPathShareable(request, present);
  }

  /** A shared fill has got a response that guests may share. */
  removeOfGuests(request: Predicted, place: string, present: Present): void {
    for (const audience of [GUESTS, "fields"]) this.#marks.delete(`${audience} ${place}`);
    this.#markPathShareable(request, present);
  }

  #markPathShareable(request: Predicted, { purges, now }: Present): void {
    const path = pathIdOf(request);
    if (path !== undefined) this.#paths.set(path, { count: 0, seen: purges.vector, tags: [], at: now });
  }

  #marksFor({ visitor }: Predicted, place: string): (readonly [id: string, mark: Mark])[] {
    return [...new Set([audienceOf(visitor), GUESTS])].flatMap((audience) => {
      const id = `${audience} ${place}`;
      const mark = this.#marks.get(id);
      const applies = mark !== undefined && (mark.unless === undefined || missesCookies(visitor, mark.unless));
      return applies ? [[id, mark] as const] : [];
    });
  }
}

function holdsFor({ weight, isConfirmed, at }: Mark, { hasWaited = false }: Predicted, now: EpochMillis): boolean {
  switch (weight) {
    case "success":
      return isConfirmed || hasWaited;
    case "status":
      return isConfirmed && hasWaited;
    case "visitor":
      return hasWaited;
    case "lasting":
      return true;
    case "fill":
      return now - at < FILL_DIFFERS_MILLIS;
  }
}

function isRecent(mark: Evidence, { url }: Predicted, { purges, now }: Present): boolean {
  // mutant: markers-for-ever
  return now - mark.at < PRIVATE_IDLE_MILLIS && isUnpurged(mark, url, purges);
}

/** Undefined for a URL without a query. */
function pathIdOf({ url, route, visitor }: Predicted): string | undefined {
  const query = url.indexOf("?");
  return query < 0 ? undefined : `${audienceOf(visitor)} ${route.name} ${url.slice(0, query)}`;
}
