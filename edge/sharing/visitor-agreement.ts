// Checks that a visitor with a cookie or another trait gets the same page from the origin as is shared. Only then is
// that trait cleared (comparisons.ts).

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import type { Sample } from "./comparisons.ts";
import { uncleared } from "./decide.ts";
import type { Known } from "./known.ts";
import { agrees, type ContentVerdict, compareContent } from "./outline.ts";
import { headOf } from "./suitability.ts";
import { CROSS_ORIGIN } from "./traits.ts";
import type { VisitorInfo } from "./visitor.ts";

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
