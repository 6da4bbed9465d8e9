// Which responses an edge may give to the other requests that wait there with the same question
// (coalescing/likeness.ts): those that this shard would have given to each of them. That is a response from an entry
// or from a shared flight, if it suits such visitors. The edge checks their traits. A client's own response never is.

import { between, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { StoredResponse } from "../../http/terms.ts";
import { guestCookiesOf } from "../../sharing/guest-cookies.ts";
import { suits } from "../../sharing/suitability.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { Clearance } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/** What a response was made from. */
export interface SharedSource {
  /** Absent for an error that all requests of a flight get. */
  readonly response?: StoredResponse | undefined;
  /** The request fields that selected it. */
  readonly vary: readonly string[];
  /** The last instant at which an arriving request would have got it, too. */
  readonly joinableAt: EpochMillis;
  readonly cleared?: Clearance | undefined;
}

/** A response to an edge, with the permission to share it if it may be. */
export function withShare(
  { request, visitor, policy, personal, arrivedAt, roundBeganAt }: ShardRequest,
  answer: TierResponse,
  { response, vary, joinableAt, cleared }: SharedSource,
): TierResponse {
  if (request.context.referable !== true || request.context.tier !== "shard" || personal) return answer;
  if (response !== undefined && !suits(response, visitor, policy)) return answer;
  const cookies = response === undefined ? [] : guestCookiesOf(response.fields);
  const joinableFor = millis(Math.max(0, between(arrivedAt, roundBeganAt ?? joinableAt)));
  const share = { vary, joinableFor, cookies: cookies.length === 0 ? undefined : cookies, cleared };
  return { ...answer, facts: { ...answer.facts, share } };
}
