// Ranks the fetches that compete for a shard's few connections (origin/admission/connections.ts). A fetch that gets
// none in time is handed over to its visitor's edge, and nothing is stored (handover.ts). That costs a scout nothing,
// because its response is not stored anyway. But a fill with 100 waiting visitors would become 100 origin requests.
//
// | the fetch                                             | priority | waits                     |
// |-------------------------------------------------------|----------|---------------------------|
// | a scout, a private request, a fill without a visitor  | low      | no                        |
// | a fill for one visitor, a comparison, a refresh       | normal   | a moment                  |
// | a fill for several visitors, or of a large file       | high     | longer with each visitor  |
//
// A fetch that no edge can take over, as on a route with `residency`, waits for as long as its request lasts.

import { millis } from "../../../config/runtime/units.ts";
import type { Urgency } from "../../../origin/ports.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import type { UpstreamRequest } from "../../tier/tier.ts";
import type { HandoverOffer, ResponseOutline } from "../../tier/wire.ts";
import { wantedBy } from "../../upstream/demand.ts";

/**
 * How long a fetch for one visitor waits for a connection: enough for a fast origin to free one, and little for a slow
 * origin.
 */
const LONE_QUEUE_TIMEOUT_MILLIS = 200;
/** How long a shared fill may wait for a connection, per waiting visitor. The next constant caps the total. */
const VISITOR_QUEUE_TIMEOUT_MILLIS = 400;
const CROWD_QUEUE_TIMEOUT_MILLIS = 8_000;

/**
 * Why a fetch is sent. `own`: for one visitor. `for-later`: it may also give later visitors hits, as a comparison does.
 * `spare`: a fill that follows a visitor's own response, for later visitors (spare-fills.ts).
 */
export type FetchPurpose = "own" | "for-later" | "fill" | "spare";

/** Content types that are assumed to be large when the length is unknown. */
const LARGE_TYPES = /^(?:video\/|audio\/|application\/(?:octet-stream|zip)$)/;

/**
 * How many visitors to add when ranking a fill for a connection. A large file counts as a crowd, because a handover
 * would make the origin send it twice.
 */
export function weightOf(expected: readonly ResponseOutline[]): number {
  const isLarge = ({ length, type = "" }: ResponseOutline): boolean =>
    length === undefined ? LARGE_TYPES.test(type) : Number(length) > EDGE_LIMITS.entryBytes;
  return expected.some(isLarge) ? CROWD_QUEUE_TIMEOUT_MILLIS / VISITOR_QUEUE_TIMEOUT_MILLIS : 0;
}

/**
 * A fetch's priority and timeout in the queue for connections. `offer`: present if an edge can send the request
 * instead.
 */
export function urgencyOf(
  purpose: FetchPurpose,
  visitors: number,
  offer: Pick<HandoverOffer, "takesSlot"> | undefined,
): Urgency {
  const isFill = purpose === "fill" || purpose === "spare";
  if (offer === undefined) return { priority: isFill ? "high" : "normal" };
  const common = { visitors, lendsSlot: offer.takesSlot };
  // mutant: crowds-handed-over
  const isForCrowd = isFill && visitors > 1;
  if (isForCrowd) {
    const queueTimeout = millis(Math.min(visitors * VISITOR_QUEUE_TIMEOUT_MILLIS, CROWD_QUEUE_TIMEOUT_MILLIS));
    return { ...common, priority: "high", queueTimeout };
  }
  return purpose === "own" || (purpose === "spare" && visitors === 0)
    ? { ...common, priority: "low", queueTimeout: millis(0) }
    : { ...common, priority: "normal", queueTimeout: millis(LONE_QUEUE_TIMEOUT_MILLIS) };
}

/** The urgency of a fill for which `followers` in other encodings wait. Their visitors count as the fill's own. */
export function urgencyWith(
  { urgency }: UpstreamRequest,
  followers: readonly UpstreamRequest[],
): UpstreamRequest["urgency"] {
  if (urgency === undefined) return undefined;
  return () => {
    const own = urgency();
    const more = followers.reduce((sum, follower) => sum + (follower.urgency?.().visitors ?? 0), 0);
    if (more === 0 || own.queueTimeout === undefined) return own;
    return urgencyOf("fill", (own.visitors ?? 0) + more, { takesSlot: own.lendsSlot === true });
  };
}

/** Whether a visitor requests a file, and the edge offers to fetch it if the shard lacks a connection. */
export const isVisitorsFile = (request: UpstreamRequest): boolean =>
  request.urgency?.().lendsSlot === true && wantedBy(request) === "file";

/**
 * A request's priority and timeout in the queue for shield connections. A file for one visitor is handed over
 * immediately, if the shard can fetch it later. That costs little, because the edge then contacts the shield itself.
 */
export function urgencyToShield(request: UpstreamRequest): UpstreamRequest["urgency"] {
  const { urgency, context, method, headers } = request;
  const isWholeSharedFill = context.fill !== undefined && method === "GET" && !headers.has("range");
  if (urgency === undefined || !isWholeSharedFill || !isVisitorsFile(request)) return urgency;
  return () => {
    const own = urgency();
    return own.visitors === 1 ? { ...own, queueTimeout: millis(0) } : own;
  };
}
