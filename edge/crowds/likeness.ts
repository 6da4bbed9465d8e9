// Decides which requests of an edge are equal, and which of them may take the response to another request. A request's
// *question* is all that must be equal besides its cache key and variant.
// **Decided: conditions, ranges and request directives are a part of the question.** So a response is passed on
// unchanged, even a 304 or a 206. The first request is sent unchanged too, as a scout must be. The shard decides
// whether a response may be shared at all (shard/response/share-grant.ts). Invariant: a request takes only a response
// that the shard would have sent to it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis, millis } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../../control-plane/purge/limits.ts";
import { type CopyRequest, selectingHeaders } from "../copies/copy.ts";
import { COLLAPSED_AT_EDGE } from "../http/cache-status.ts";
import { loopOf } from "../http/forwardable.ts";
import { isOriginError } from "../http/store.ts";
import { candidateNames, variantKey } from "../http/vary.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { isForAllAgents } from "../request/withheld.ts";
import { type Mismatch, mayServe } from "../sharing/recipient.ts";
import { unclearedTraits } from "../sharing/suitability.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import { lastOf, type ResponseMeta, type ShareGrant } from "../tier/wire.ts";

/**
 * An edge's clock measures at least this fraction of a duration that a shard's clock has measured, because both clocks
 * may drift.
 */
const SLOWEST_CLOCK = 1 - 2 * PURGE_LIMITS.driftMargin;

/**
 * A response that waiting requests may take. It is plain data, because a stream can be used only by the request that
 * received the stream.
 */
export interface SharedResponse {
  readonly response: UpstreamResponse & { readonly meta: ResponseMeta };
  readonly region: RegionId;
  readonly grant: ShareGrant;
  /** The variant for which `response` was fetched: that request's values of the headers in `grant.vary`. */
  readonly variant: string;
}

const CONDITIONS = ["range", "if-range", "if-match", "if-none-match", "if-modified-since", "if-unmodified-since"];
const WITH_DIRECTIVES = [...CONDITIONS, "cache-control", "pragma"];

/**
 * Returns a string that must be equal for two requests to be coalesced, besides their cache key and variant. Undefined
 * if the request needs a private response. Also undefined for a request that has looped through Meridian (RFC 8586),
 * which could wait for itself.
 */
export function questionOf(request: CopyRequest): string | undefined {
  const { admitted, method, headers, upload, sharing, replaced } = request.serving;
  const { route, config, requiredPurges } = admitted;
  if (method !== "GET" || sharing?.referable !== true) return undefined;
  // Requests for several ranges are not coalesced either, because the multipart boundary contains the request's id.
  if (upload !== undefined || replaced !== undefined || headers.get("range")?.includes(",")) return undefined;
  if (loopOf(headers.get("cdn-loop")) > 0) return undefined;
  // All other information about a visitor must be equal. `mayTake` checks cookies and other traits.
  const { url: _url, route: _route, clientHeaders: _ofRoute, parameters, ...ofVisitor } = request.visitor;
  const { cookies: _cookies, traits: _traits, agent: _agent, withheld: _withheld, ...visitor } = ofVisitor;
  const isLoggedIn = visitor.unkeyed === "session" || visitor.unkeyed === "credentials";
  if (visitor.isTrusted || visitor.wants === "events" || (isLoggedIn && visitor.wants === "page")) return undefined;
  const conditions = (route.clientCacheControl === "ignore" ? CONDITIONS : WITH_DIRECTIVES).map((name) =>
    headers.get(name),
  );
  const kind = [Object.values(visitor), parameters.length > 0];
  const negotiated = variantKey(candidateNames(route), headers);
  return JSON.stringify([config.handledUnder?.version, route.name, kind, requiredPurges, conditions, negotiated]);
}

/**
 * Whether a waiting request arrived early enough to take another request's response. A later arrival may follow a POST
 * or the like that the response does not reflect.
 */
export const arrivedInTime = ({ response, grant }: SharedResponse, arrivedAt: EpochMillis): boolean =>
  arrivedAt - response.requestAt < Math.floor(grant.joinableFor * SLOWEST_CLOCK) - 1;

/**
 * Until when the response may be released: rule 2 in control-plane/purge/README.md. A response that needs no lease is
 * not held for longer than a response under a lease.
 */
export const releasableUntil = ({
  response: { meta, requestAt, responseAt },
}: Pick<SharedResponse, "response">): EpochMillis =>
  epochMillis(meta.validFor === undefined ? responseAt + SHARD_LIMITS.sentValidMillis : requestAt + meta.validFor);

/** Whether a waiting request may take the response that an equal request has fetched, or why not. */
export function mayTake(
  shared: SharedResponse,
  request: CopyRequest,
  now: EpochMillis,
): "yes" | Mismatch | "uncleared" | "expired" {
  const { response, grant, variant } = shared;
  const { vary, cookies: guestCookies = [] } = grant;
  const pairing = { requestHeaders: selectingHeaders(request, vary), madeFor: { vary, variant } };
  const verdict = mayServe({ ...response, guestCookies }, request.visitor, pairing);
  if (verdict !== "yes") return verdict;
  const isError = isOriginError(response.status);
  if (!isError && isForAllAgents(request.visitor.route, response.headers, vary)) return "uncleared";
  const traits = isError ? [] : unclearedTraits(response, request.visitor, grant.cleared, now);
  // mutant: followers-without-clearance
  if (traits.length > 0) return "uncleared";
  return now > releasableUntil(shared) ? "expired" : "yes";
}

/** Adapts a shared response for a follower. The result's times and timings are those of the follower's own wait. */
export function collapsed({ response }: SharedResponse, { arrivedAt }: AdmittedRequest): UpstreamResponse {
  const { meta, responseAt } = response;
  const requestAt = epochMillis(Math.min(responseAt, Math.max(arrivedAt, response.requestAt)));
  const timings = lastOf(meta.timings, millis(responseAt - requestAt));
  const { outcome, by } = meta.answered;
  const own: ResponseMeta = {
    ...meta,
    // A hit stays a hit, and an error an error. Only one request has caused the fill.
    answered: { outcome: outcome === "miss" || outcome === "revalidated" ? "collapsed" : outcome, by },
    cacheStatus: [...meta.cacheStatus, COLLAPSED_AT_EDGE],
    isCollapsedAtEdge: true,
    validFor: meta.validFor === undefined ? undefined : millis(meta.validFor - (requestAt - response.requestAt)),
    timings,
  };
  return { ...response, meta: own, requestAt, timings };
}
