// An origin that is fetched by a name of the site itself. Cloudflare's documentation ("Routes") says that such a fetch
// bypasses the route and reaches the server in DNS, if it comes from the same zone. The documentation does not say that
// a Durable Object counts as that zone, and workerd issue 4129 reports that objects ignore `resolveOverride`. So these
// requests carry a signed header. If such a request returns to an edge, which is in the zone, the edge forwards it
// unchanged and without the header. A request can therefore return only once, and no client can use the header to get
// past a route's rules.

import { coversHost, hostPattern, isWildcardInZoneOf } from "../../config/deployment/public-routes.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { deployedAs } from "../../config/rpc/own-environment.worker.ts";
import { makeMac, verifyMac } from "../../config/rpc/peer-signature.worker.ts";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import type { Origin } from "../../config/schema/schema.ts";
import type { Target } from "./resolve-origin.ts";

/** How long the signature in `OWN_FETCH_HEADER` is valid. A request that returns to an edge does so at once. */
const OWN_FETCH_MILLIS = 60_000;

/** Marks a request that Meridian has sent to its origin: the time, the name to resolve, and the signature. */
export const OWN_FETCH_HEADER = `${INTERNAL_PREFIX}fetch`;

/**
 * A response header that shows that Cloudflare routed an origin request back through this Worker. Only `meridian
 * doctor` reads it.
 */
export const RETURNED_HEADER = `${INTERNAL_PREFIX}returned`;

/**
 * Resolves `host: "client"` to the client's `Host`, if that name is trusted. Trusted are the origin's own name, a
 * route's exact host, and a routed subdomain in the origin's zone. Any other name would let the client choose the
 * server. For an untrusted name, a loopback origin gets its own name, because `wrangler dev` cannot send another.
 */
export function withKnownHost(env: Environment, origin: Origin, clientHost: string | undefined): Origin {
  if (origin.host !== "client" || clientHost === undefined) return origin;
  const { host, hostname } = new URL(origin.url);
  const isRouted = deployedAs(env, clientHost).routes.some(
    (route) =>
      coversHost(route, clientHost) && (hostPattern(route) === clientHost || isWildcardInZoneOf(route, hostname)),
  );
  if (isRouted || host === clientHost) return { ...origin, host: clientHost };
  return isLoopback(hostname) ? { ...origin, host: undefined } : origin;
}

/**
 * The text that is signed for `OWN_FETCH_HEADER`. The URL is decoded, because Cloudflare may normalize it in transit.
 */
function signedText(method: string, url: string, seal: string): string {
  const decoded = url.replaceAll(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return [OWN_FETCH_HEADER, method, decoded.replaceAll(/\/+/g, "/"), seal].join("\n");
}

/**
 * The value of `OWN_FETCH_HEADER` for a request that could return to this deployment; undefined for any other request.
 */
export async function ownFetchMark(
  env: Environment,
  method: string,
  { url, resolveOverride = "" }: Target,
  clientHost: string | undefined,
): Promise<string | undefined> {
  const { host, href } = new URL(url);
  if (host !== clientHost && !deployedAs(env, clientHost).routes.some((route) => coversHost(route, host)))
    return undefined;
  const seal = `${Date.now()};${resolveOverride}`;
  return `${seal};${await makeMac(env.CLUSTER_KEY, signedText(method, href, seal))}`;
}

/** Where a request with `OWN_FETCH_HEADER` was meant to go; undefined if the header is forged or too old. */
export async function markedTarget(env: Environment, { method, url, headers }: Request): Promise<Target | undefined> {
  const [at = "", name = "", mac = ""] = (headers.get(OWN_FETCH_HEADER) ?? "").split(";");
  if (!(Math.abs(Date.now() - Number(at)) <= OWN_FETCH_MILLIS)) return undefined;
  if (!(await verifyMac(env.CLUSTER_KEY, signedText(method, url, `${at};${name}`), mac))) return undefined;
  return { kind: "target", url, ...(name !== "" && { resolveOverride: name }) };
}
