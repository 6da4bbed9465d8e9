// Decides when the response to a POST may serve later GETs of its URL. The response must have an explicit lifetime and
// declare itself that URL's representation (RFC 9110 section 9.3.3). The route has to opt in, because such a response
// may contain anything its one sender put in, and only the origin vouches that it is for everyone. The POST itself is
// always forwarded.

import { normalizeUrl, partsOfUrl, withTarget, writtenTarget } from "../../../config/runtime/url/normal-url.ts";
import type { Conditions } from "../../../config/schema/conditions.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { hasExplicitLifetime, hasPageLifetime } from "../../http/freshness.ts";
import { decideStore } from "../../http/store.ts";
import { bornAt, type Freshness } from "../../http/stored-response.ts";
import { cacheKey } from "../../request/cache-key.ts";
import { matchRoute } from "../../route/match-route.ts";
import { mayServeOthers } from "../../sharing/recipient.ts";
import type { UpstreamResponse } from "../../tier/tier.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/**
 * The freshness with which a POST's response is stored as its URL's representation; undefined if it must not be stored.
 */
export function freshnessOfPost(
  shardRequest: ShardRequest,
  upstream: UpstreamResponse,
  routes: readonly Route[],
): Freshness | undefined {
  const { request, route, policy, personal } = shardRequest;
  if (request.method !== "POST" || route.storePost !== "explicit" || route.mode !== "cache") return undefined;
  if (upstream.status !== 200 || !isOfItsUrl(shardRequest, upstream, routes)) return undefined;
  if (!mayServeOthers(upstream, shardRequest.visitor)) return undefined;
  const response = {
    status: upstream.status,
    headers: upstream.headers,
    bornAt: bornAt(upstream),
    receivedAt: upstream.responseAt,
  };
  if (!hasExplicitLifetime(response, policy)) return undefined;
  // Do not store a page that has only the TTL of `pageSeconds`, as with `max-age=0`. The path is ignored: `/cart` would
  // get no TTL at all.
  if (hasPageLifetime(response, policy, "")) return undefined;
  const decision = decideStore({ method: "GET", headers: request.headers, personal }, response, policy);
  return decision.kind === "store" ? decision.freshness : undefined;
}

/** Whether Content-Location names the POSTed URL, by cache key, and GETs of that URL use the same route. */
function isOfItsUrl(
  { request, route, key }: ShardRequest,
  { headers }: UpstreamResponse,
  routes: readonly Route[],
): boolean {
  const reference = headers.get("content-location");
  const posted = withTarget(request.context.url, request.context.written);
  if (reference === undefined || !URL.canParse(reference, posted)) return false;
  const [named = ""] = new URL(reference, posted).href.split("#", 1);
  const normal = normalizeUrl(named);
  if (normal.kind === "invalid") return false;
  const { host, path } = partsOfUrl(normal.url);
  const meets = (when: Conditions) => when === route.match.when;
  if (matchRoute(routes, { host, path, method: "GET", meets }) !== route) return false;
  const { country } = request.context.client;
  return (
    cacheKey({ url: normal.url, written: writtenTarget(named), headers: request.headers, country }, route).key === key
  );
}
