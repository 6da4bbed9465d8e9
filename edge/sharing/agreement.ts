// Whether a fill and a visitor got the same. A fill is a request that no client made, and some origins answer it in
// another way: they refuse a client without Accept-Language, or fall back to English and do not say so. So its response
// is shared only if it has the status, type and redirect target that visitors got. Two cases need the content too:
// - It has set guest cookies, to which its body may belong.
// - A guest got another strong entity tag. Other content alone shows nothing, because many pages have a timestamp.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import type { Sample } from "./comparisons.ts";
import { uncleared } from "./decide.ts";
import { isDeletion } from "./guest-cookies.ts";
import { expectedOf, type Known } from "./known.ts";
import { agrees, type ContentVerdict, compareContent, haveOtherTags } from "./outline.ts";
import { headOf } from "./suitability.ts";
import { CROSS_ORIGIN } from "./traits.ts";
import type { VisitorFacts } from "./visitor.ts";

/** The responses of which a fill must be like one. A guest's outweighs all others, because a fill is a guest's request. */
export function expectationOf(known: Known): readonly ResponseOutline[] {
  const expected = expectedOf(known);
  if (expected?.isGuests) return [expected];
  return [...known.samples.map(({ outline }) => outline).reverse(), ...(expected === undefined ? [] : [expected])];
}

const setsGuestCookies = ({ cookies = [] }: ResponseOutline): boolean => cookies.some((name) => !isDeletion(name));

/** Whether the next fill is expected to set guest cookies, and can then be shared only by the digest of its body. */
export const needsWholeBody = ({ page }: Known): boolean =>
  page?.digest !== undefined && page.isFile !== true && setsGuestCookies(page);

/** Whether a fill's response may be shared. `unknown`: that depends on content which is not known. */
export function judgeFill(fill: ResponseOutline, expected: readonly ResponseOutline[]): ContentVerdict {
  const setsCookies = setsGuestCookies(fill);
  if (expected.length === 0 && !setsCookies) return "same";
  const verdicts = expected
    .filter((other) => agrees(fill, other))
    .map((other) => {
      const needsContent = setsCookies || (other.isGuests && haveOtherTags(fill, other));
      if (!needsContent) return "same";
      const verdict = compareContent(fill, other);
      // Servers give one file another tag in each coding, and on each disk.
      return verdict === "different" && (fill.digest === undefined || other.digest === undefined) ? "unknown" : verdict;
    });
  return verdicts.includes("same") ? "same" : verdicts.includes("unknown") ? "unknown" : "different";
}

/** Whether a visitor got the shared response `page`. */
export function verdictOf({ outline, traits }: Sample, page: ResponseOutline | undefined): ContentVerdict {
  if (page === undefined) return "unknown";
  const lacksCors =
    outline.allowsOrigins && !page.allowsOrigins && traits.some(({ name }) => name === CROSS_ORIGIN.name);
  return lacksCors || !agrees(outline, page) ? "different" : compareContent(outline, page);
}

/** Whether a visitor may have the arriving response if, and only if, its content turns out to be unchanged. */
export function awaitsContent(known: Known, visitor: VisitorFacts, now: EpochMillis): boolean {
  const { page, comparisons } = known;
  if (page === undefined || !comparisons.isSuspended) return false;
  const isClearedBy = (state: Known): boolean => uncleared(state, visitor, headOf(page), now).length === 0;
  return !isClearedBy(known) && isClearedBy({ ...known, comparisons: { ...comparisons, isSuspended: undefined } });
}
