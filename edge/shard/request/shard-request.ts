// One request on a cached route, with everything derived from the request and its route.

import { type EpochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { Config, Route } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { insistenceOf } from "../../http/reuse.ts";
import { type Policy, policyOf } from "../../http/stored-response.ts";
import { candidateNames, variantKey } from "../../http/vary.ts";
import { keyOf } from "../../request/cache-key.ts";
import { isPersonal, withoutCredentials } from "../../request/keyed-headers.ts";
import type { Wait } from "../../sharing/decide.ts";
import { fillFor } from "../../sharing/guest-cookies.ts";
import { asFill, type VisitorInfo, visitorOf } from "../../sharing/visitor.ts";
import type { CacheKey, TierRequest } from "../../tier/tier.ts";
import type { LeaseState } from "../purges/purge-state.ts";

export interface ShardRequest extends CacheKey {
  /** The request as the store and shared fills see it: without credentials, unless `personal` is true. */
  readonly request: TierRequest;
  /** The request as it arrived. */
  readonly whole: TierRequest;
  readonly visitor: VisitorInfo;
  readonly route: Route;
  readonly policy: Policy;
  /** Whether `request` has a client's credentials, so that no other request may share its fill. */
  readonly personal: boolean;
  readonly leaseState: LeaseState;
  readonly arrivedAt: EpochMillis;
  /**
   * For a reload: when its round began (reloads.ts). A reload that arrives later must not get this round's response.
   */
  readonly roundBeganAt?: EpochMillis;
  readonly waits: readonly Wait[];
}

/** How long the client of a request will still wait at `now`; 0 if the time is up. */
export const timeLeft = (
  { request, arrivedAt }: Pick<ShardRequest, "request" | "arrivedAt">,
  now: EpochMillis,
): Millis => millis(Math.max(0, request.context.budgetMillis - Math.max(0, now - arrivedAt)));

/** Sets the time that remains for a forwarded request. It is a duration, because machines' clocks differ. */
export const withBudget = <Sent extends TierRequest>(request: Sent, budgetMillis: Millis): Sent => ({
  ...request,
  context: { ...request.context, budgetMillis },
});

export function shardRequestOf(
  config: Config,
  {
    request: whole,
    route,
    leaseState,
    arrivedAt,
  }: Pick<ShardRequest, "request" | "route" | "leaseState" | "arrivedAt">,
): ShardRequest {
  const { headers, context } = whole;
  const { key, url, forwardPath } = keyOf(whole, route);
  const policy = policyOf(route, config.maxRetentionSeconds);
  const visitor = visitorOf(headers, context, route);
  const staysWhole = context.passes || visitor.isTrusted;
  const request = staysWhole ? whole : reduced({ request: whole, route, visitor });
  const personal = staysWhole && isPersonal(headers, route);
  return { key, url, forwardPath, request, whole, visitor, route, policy, personal, leaseState, arrivedAt, waits: [] };
}

/**
 * Reduces a request to a shared fill. Of the cookies outside the cache key, only the names remain, in `context.fill`.
 */
function reduced({ request, route, visitor }: Pick<ShardRequest, "request" | "route" | "visitor">): TierRequest {
  const { logins: _ofClient, ...context } = request.context;
  const fill = { cookies: [], ...fillFor(visitor), isSpare: context.fill?.isSpare };
  return {
    ...request,
    headers: withoutCredentials(request.headers, route, context.url),
    context: { ...context, fill },
  };
}

/**
 * The key that requests must have in common to share a fill. It consists of the cache key, the method, the directives,
 * and all headers that may select a variant.
 */
export function flightKeyOf(
  { key, request, route, policy }: Pick<ShardRequest, "key" | "request" | "route" | "policy">,
  names: readonly string[],
): string {
  const { headers, method } = request;
  const selecting = variantKey([...new Set([...names, ...candidateNames(route)])].sort(), headers);
  return [key, method, insistenceOf(headers, policy), selecting].join("\n");
}

export function withoutRange(request: TierRequest): TierRequest {
  const headers = HeadersList.from(request.headers);
  for (const name of ["range", "if-range"]) headers.delete(name);
  return { ...request, headers };
}

/** Turns a request into a GET without cache directives. */
export const plainGet = (request: TierRequest): TierRequest => ({
  ...request,
  method: "GET",
  headers: request.headers.only((name) => name !== "cache-control" && name !== "pragma"),
});

/** The request as a background refresh sends it: without credentials, directives and cookies outside the key. */
export function impersonal<Of extends Pick<ShardRequest, "personal" | "route" | "request" | "visitor">>(
  shardRequest: Of,
): Of {
  const request = plainGet(reduced(shardRequest));
  return { ...shardRequest, personal: false, request, whole: request, visitor: asFill(shardRequest.visitor) };
}
