// Decides at the shield whether it may fetch an image's original without a visitor's headers, in order to resize it.
// It may only where the ordinary rules of sharing would send such a fill (sharing/decide.ts). Otherwise:
//
// 1. Ann requests `/captcha.png?w=200`. The origin draws that picture for her session's cookie.
// 2. The shield fetches the original without the cookie, and gets a picture for nobody's session.
// 3. It resizes and stores that one. Ann and all later visitors get a captcha that they cannot solve.
//
// So a visitor's own request, the scout, goes first (scout.ts), and the fill's response is compared with its response.

import type { Route } from "../../config/schema/schema.ts";
import type { Known } from "../sharing/known.ts";
import type { RequestContext } from "../tier/wire.ts";

/**
 * The code by which a shield tells the edge to send a scout first, because it has seen no visitor get the original
 * (scout.ts). No client sees it.
 */
export const NEEDS_SCOUT = "needs-scout";

/** What the shield knows about an original. The words are those of the diagram in sharing/known.ts. */
export type OriginalStatus =
  /** Nobody has requested it. */
  | "unknown"
  /** A visitor's own response looked cacheable, and no fill has followed yet. */
  | "scouted"
  /** It is stored, or has been. */
  | "shared"
  /** A fill got another response than the visitor, and a second scout must show why. */
  | "doubted"
  /** Visitors get their own responses. */
  | "private";

/** Derives an original image's status from its cache entry, and from what the shard has learnt about its URL. */
export function statusOf(entry: "fresh" | "stale" | "none", { fills, markers: hitForPass }: Known): OriginalStatus {
  if (entry === "fresh") return "shared";
  if (fills.kind === "refused" || (entry === "none" && hitForPass.length > 0)) return "private";
  if (fills.kind === "doubted") return "doubted";
  if (entry === "stale" || fills.kind === "shared" || fills.kind === "failing") return "shared";
  return fills.kind;
}

/** How the shield gets an original. */
export type Approach =
  /** By an ordinary fill, which the rules of sharing check like any other. */
  | "fill"
  /** By a fill that no scout has preceded here. Only status 200 is accepted, because it may be refused as a hotlink. */
  | "fill-if-200"
  /** Not at all: each visitor gets the original from the origin. */
  | "private"
  /** Not yet. */
  | typeof NEEDS_SCOUT;

/** Chooses by what the shield knows, and by what the calling region says in its request for the rendition. */
export function approachTo(status: OriginalStatus, context: RequestContext, route: Route): Approach {
  // The response that the region's visitors got, which a fill should match.
  const expected = context.fill?.like;
  // With `sameForAll`, the edge names no such response, and the owner has said that any fill will do.
  const needsNoScout = route.sameForAll === true && expected === undefined;
  // Another visitor's scout is not enough. It may have fetched a captcha, which only its own region would notice.
  const hasSentScout = context.original !== undefined;
  const followsOwnScout = status === "scouted" && hasSentScout;
  if (needsNoScout || followsOwnScout || status === "shared") return "fill";

  // This shield may have forgotten an original that the region still shares, or has a rendition of.
  // The edge names a type only if it has seen a rendition.
  const regionHasRendition = expected?.status === 200 && expected.type !== undefined;
  const regionSharesOriginal = context.original === "shared";
  const isForgotten = status === "unknown" && (regionSharesOriginal || regionHasRendition);
  // A prefetch has no visitor who could scout.
  if (context.isPrefetch || isForgotten) return "fill-if-200";

  return status === "private" ? status : NEEDS_SCOUT;
}
