// Decides at the shield whether the original of a rendition may be fetched by a fill. Invariant: it may only where the
// ordinary rules of sharing would send that fill (sharing/decide.ts), so `images` changes nobody's picture.

import type { Route } from "../../config/schema/schema.ts";
import type { Known } from "../sharing/known.ts";
import type { RequestContext } from "../tier/wire.ts";

/**
 * The code by which a shield tells the edge to send a scout first, because it has seen no visitor get the original
 * (scout.ts). No client sees it.
 */
export const NEEDS_SCOUT = "needs-scout";

/**
 * Whether a shield may share an original image. `shared`: stored, now or earlier. `scouted`: a visitor's response
 * looked cacheable. `doubted`: a fill's response differed from a visitor's.
 */
export type OriginalStatus = "shared" | "scouted" | "private" | "doubted" | "unknown";

/** Derives an original image's status from its cache entry, and from what the shard has learnt about its URL. */
export function statusOf(entry: "fresh" | "stale" | "none", { fills, markers }: Known): OriginalStatus {
  if (entry === "fresh") return "shared";
  if (fills.kind === "refused" || (entry === "none" && markers.length > 0)) return "private";
  if (fills.kind === "doubted") return "doubted";
  if (entry === "stale" || fills.kind === "shared" || fills.kind === "failing") return "shared";
  return fills.kind;
}

/**
 * How the shield gets an original. `compared-fill`: by a fill whose response must agree with what visitors got.
 * `blind-fill`: by a fill with nothing to compare it with. With `private` and `needs-scout`, it fetches nothing.
 */
export type Approach = "compared-fill" | "blind-fill" | "private" | typeof NEEDS_SCOUT;

export function approachTo(
  status: OriginalStatus,
  { isPrefetch, fill, original }: RequestContext,
  route: Route,
): Approach {
  // The edge omits the expected response (`like`) when `sameForAll` covers the request (image-request.ts).
  const isVouchedFor = route.sameForAll === true && fill?.like === undefined;
  if (isVouchedFor || status === "shared") return "compared-fill";
  // A scouted original may be filled only for the request that sent the scout. Another visitor's scout may have fetched
  // a captcha, and then the calling region must see the fill too.
  if (status === "scouted" && original !== undefined) return "compared-fill";
  // Whether the calling region still shares the original, which this shield may have forgotten. The expected response
  // (`like`) has a type only if it describes a real rendition.
  const isSharedBelow = original === "shared" || (fill?.like?.status === 200 && fill.like.type !== undefined);
  if (isPrefetch || (status === "unknown" && isSharedBelow)) return "blind-fill";
  return status === "private" ? status : NEEDS_SCOUT;
}
