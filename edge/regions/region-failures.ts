// The errors that a client gets when no region responds to a request.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type RefusedRequest, refused } from "../request/admit.ts";
import type { InOrder } from "../route/call-in-order.ts";
import type { Content, Referral } from "../tier/reply.ts";

/** An error instead of a reply. `region`: the region that refused the request, if one did. */
export type RegionFailure = RefusedRequest & { readonly region?: RegionId };

/** A region's reply, possibly served from an edge's copy, or the error that the client gets instead. */
export type RegionsReply = ((Content | Referral) & { readonly region: RegionId }) | RegionFailure;

export const REGION_FAILURES = {
  allLost: refused(
    503,
    "regions-lost",
    "The regions that may serve this request cannot be reached.",
    "destination_unavailable",
  ),
  storageFailed: refused(
    503,
    "storage-failed",
    "A region cannot use its storage, most often because its disk is full, and no other region could respond.",
    "destination_unavailable",
  ),
  "broke-off": refused(
    502,
    "region-broke-off",
    "A region is running, but closed this request before it responded.",
    "connection_terminated",
  ),
  overloaded: refused(
    503,
    "region-overloaded",
    "The region has more requests than it can process. Try again in a moment.",
    "connection_limit_reached",
  ),
  crowded: refused(
    503,
    "too-many-waiting",
    "More requests are waiting for responses than the edge has memory for. Try again in a moment.",
    "connection_limit_reached",
  ),
  "other-release": refused(
    503,
    "region-not-updated",
    "A deployment is in progress, and the region cannot handle this request yet. Try again in a few minutes.",
    "destination_unavailable",
  ),
  late: refused(
    504,
    "too-late",
    "The region did not respond within the time limit of a request.",
    "http_response_timeout",
  ),
  "lost-on-the-way": refused(
    502,
    "lost-on-the-way",
    "The region was lost while it processed this request. It may have been carried out, so it is not sent again.",
    "connection_terminated",
  ),
} as const;

export function failureOf(ended: Exclude<InOrder<unknown>, { readonly kind: "response" }>): RegionFailure {
  if (ended.kind === "lost") return ended.storage ? REGION_FAILURES.storageFailed : REGION_FAILURES.allLost;
  if (ended.kind === "overloaded") return { ...REGION_FAILURES.overloaded, region: ended.region };
  return REGION_FAILURES[ended.kind];
}
