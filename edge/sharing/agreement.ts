// Checks that the origin responds to a fill as it does to visitors. A fill is Meridian's own request, without any
// visitor's headers, so an origin may refuse it for lacking Accept-Language, or redirect it to /en. Its response is
// shared only if it has the status, media type and redirect target that visitors got. In three cases the bodies must be
// equal too:
//
// - The fill's response sets a cookie, such as `csrftoken`, whose value the body may contain.
// - A guest got another strong ETag. A different body alone proves nothing, because many pages have a timestamp.
// - The fill may be a one-off (one-off.ts), and does not have the visitor's ETag.
//
// A picture's first fill is also refused if its length or digest differs from the scout's, as that of a "no hotlinking"
// notice does. Later fills are not compared, because an edit would look the same.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { equalsWeakly } from "../http/entity-tag.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import type { Sample } from "./comparisons.ts";
import { uncleared } from "./decide.ts";
import { isDeletion } from "./guest-cookies.ts";
import { expectedOf, type Known } from "./known.ts";
import { agrees, type ContentVerdict, compareContent, comparePictures, haveOtherTags } from "./outline.ts";
import { headOf } from "./suitability.ts";
import { CROSS_ORIGIN } from "./traits.ts";
import type { VisitorInfo } from "./visitor.ts";

/**
 * The visitors' responses, one of which a fill must match. If a guest's is known, only that counts: a fill is like a
 * guest.
 */
export function expectationOf(known: Known): readonly ResponseOutline[] {
  const expected = expectedOf(known);
  if (expected?.isGuests) return [expected];
  return [...known.samples.map(({ outline }) => outline).reverse(), ...(expected === undefined ? [] : [expected])];
}

const setsGuestCookies = ({ cookies = [] }: ResponseOutline): boolean => cookies.some((name) => !isDeletion(name));

/** Whether the next fill is expected to set cookies, so that its whole body must be compared before it is shared. */
export const needsWholeBody = ({ page }: Known): boolean =>
  page?.digest !== undefined && page.isFile !== true && setsGuestCookies(page);

/**
 * `unknown`: the fill is not shared unless a body that is not known yet shows agreement. `presumed`: the fill is shared
 * unless such a body shows a difference.
 */
export type FillVerdict = ContentVerdict | "presumed";

/** A fill needs to match only one visitor's response, so the first of these verdicts that occurs is the result. */
const BEST_FIRST: readonly FillVerdict[] = ["same", "presumed", "unknown"];

/** Compares a fill's response with visitors' responses. */
export function evaluateFill(
  fill: ResponseOutline,
  expected: readonly ResponseOutline[],
  { mayBeOneOff = false }: { readonly mayBeOneOff?: boolean } = {},
): FillVerdict {
  const setsCookies = setsGuestCookies(fill);
  if (expected.length === 0 && !setsCookies) return "same";
  const verdicts = expected
    .filter((other) => agrees(fill, other))
    .map((other): FillVerdict => {
      const picture = other.isSeenPicture ? comparePictures(fill, other) : "same";
      if (picture === "different") return "different";
      const needsContent =
        setsCookies || (mayBeOneOff && mayDiffer(fill, other)) || (other.isGuests && haveOtherTags(fill, other));
      const content = needsContent ? compareBodies(fill, other) : "same";
      return content === "same" && picture === "unknown" ? "presumed" : content;
    });
  return BEST_FIRST.find((verdict) => verdicts.includes(verdict)) ?? "different";
}

function compareBodies(fill: ResponseOutline, other: ResponseOutline): ContentVerdict {
  const verdict = compareContent(fill, other);
  // Different ETags alone prove nothing: one file may have another tag when gzipped, or on a second server.
  return verdict === "different" && (fill.digest === undefined || other.digest === undefined) ? "unknown" : verdict;
}

/**
 * Whether ETags fail to show that a fill matches its scout: the fill has none, or the two differ. A missing scout's
 * ETag, as after a purge, is no difference.
 */
const mayDiffer = (fill: ResponseOutline, scout: ResponseOutline): boolean =>
  fill.etag === undefined || (scout.etag !== undefined && !equalsWeakly(fill.etag, scout.etag));

/** Compares a visitor's own response with the shared response `page`. */
export function verdictOf({ outline, traits }: Sample, page: ResponseOutline | undefined): ContentVerdict {
  if (page === undefined) return "unknown";
  const lacksCors =
    outline.allowsOrigins && !page.allowsOrigins && traits.some(({ name }) => name === CROSS_ORIGIN.name);
  return lacksCors || !agrees(outline, page) ? "different" : compareContent(outline, page);
}

/**
 * Whether a visitor must wait for a refreshed page's body. Only that body shows whether the page is unchanged, and so
 * whether their cookies are still cleared.
 */
export function awaitsContent(known: Known, visitor: VisitorInfo, now: EpochMillis): boolean {
  const { page, comparisons } = known;
  if (page === undefined || !comparisons.isSuspended) return false;
  const isClearedBy = (state: Known): boolean => uncleared(state, visitor, headOf(page), now).length === 0;
  return !isClearedBy(known) && isClearedBy({ ...known, comparisons: { ...comparisons, isSuspended: undefined } });
}
