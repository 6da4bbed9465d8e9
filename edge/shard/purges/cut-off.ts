// Decides what a shard may serve when it cannot get a lease, and so may have missed a purge. The route's `whenCutOff`
// chooses: serve what is stored, for a minute at most; revalidate everything; or refuse. A shield never serves from its
// store without a lease, because the shard below would store that response and keep serving it.

import { LIMITS } from "../../../config/limits.ts";
import { between, type EpochMillis } from "../../../config/runtime/units.ts";
import type { Route } from "../../../config/schema/schema.ts";
import type { HeadersList } from "../../http/headers-list.ts";
import { isStrong } from "../../sharing/outline.ts";
import type { Tier } from "../../tier/wire.ts";
import type { LeaseState } from "./purge-state.ts";

/**
 * How far a shard may trust its stored responses. `full`: there is a lease. `serve`: stored responses may be served
 * without a lease. `ask`: they must be revalidated. A pending lease counts as `full`, because the shard waits for that
 * lease before it responds (cached-request.ts).
 */
export type Trust = "full" | "serve" | "ask" | "refuse";

/** How far the known purges can be trusted at `now`. Requests that require newer purges have already been refused. */
export function trustOf(leaseState: LeaseState, route: Pick<Route, "whenCutOff">, tier: Tier, now: EpochMillis): Trust {
  if (leaseState.kind === "leased" || leaseState.kind === "pending") return "full";
  if (route.whenCutOff === "refuse" || leaseState.kind === "behind") return "refuse";
  const servesStill = leaseState.since !== undefined && between(leaseState.since, now) <= LIMITS.cutOffServeMillis;
  return route.whenCutOff === "serve" && tier === "shard" && servesStill ? "serve" : "ask";
}

/**
 * Whether a 304 proves that a stored response is what the origin has now. Only a strong ETag does: two versions can
 * share a date or a weak ETag, and without a lease a purge between them may be unknown.
 */
export const isProvenByConfirmation = (headers: HeadersList): boolean => isStrong(headers.get("etag"));
