// Allows an edge to pass a response on to the equal requests that wait there (coalescing/likeness.ts). If 1,000 guests
// request /news at one edge, the shard sees one request, and marks its hit or shared fill as good for all. The edge
// still checks each visitor's cookies. A client's own response never gets this permission.

import { between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { StoredResponse } from "../../http/stored-response.ts";
import { guestCookiesOf } from "../../sharing/guest-cookies.ts";
import { suits } from "../../sharing/suitability.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { Clearance } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";

export interface SharedSource {
  /** Absent for an error that all requests of a flight get. */
  readonly response?: StoredResponse | undefined;
  /** The request fields that selected it. */
  readonly vary: readonly string[];
  /** The last instant at which a new request would have got the same response. */
  readonly joinableAt: EpochMillis;
  readonly cleared?: Clearance | undefined;
}

/** A response to an edge, with the permission to share it if it may be. */
export function withShare(
  { request, visitor, policy, personal, arrivedAt, roundBeganAt }: ShardRequest,
  outgoing: TierResponse,
  { response, vary, joinableAt, cleared }: SharedSource,
): TierResponse {
  if (request.context.referable !== true || request.context.tier !== "shard" || personal) return outgoing;
  if (response !== undefined && !suits(response, visitor, policy)) return outgoing;
  const cookies = response === undefined ? [] : guestCookiesOf(response.headers);
  const joinableFor = millis(Math.max(0, between(arrivedAt, roundBeganAt ?? joinableAt)));
  const share = { vary, joinableFor, cookies: cookies.length === 0 ? undefined : cookies, cleared };
  return { ...outgoing, meta: { ...outgoing.meta, share } };
}
