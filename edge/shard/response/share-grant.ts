// Allows an edge to pass a response on to the equal requests that wait at that edge (crowds/likeness.ts). If 1,000
// guests request /news at one edge, the shard sees one request, and marks the hit or shared fill as valid for all of
// them. The edge still checks each visitor's cookies. A client's own response never gets this permission.

import { between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { StoredResponse } from "../../http/stored-response.ts";
import { guestCookiesOf } from "../../sharing/guest-cookies.ts";
import { suits } from "../../sharing/suitability.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { Clearance } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";

export interface SharedSource {
  /** The stored response that is shared. Absent for an error that all requests of a flight get. */
  readonly response?: StoredResponse | undefined;
  /** The request headers that selected the response. */
  readonly vary: readonly string[];
  /** The last instant at which a new request would have got the same response. */
  readonly joinableAt: EpochMillis;
  readonly cleared?: Clearance | undefined;
}

/** Adds the permission to share a response to its metadata, if the edge may share that response. */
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
