// Handles visitors who use plain HTTP in a deployment, if their route's origin is https. Without Meridian they reach
// the server's port 80, which redirects them or responds to a certificate's challenge (Cloudflare's documents,
// "Encryption modes"). So the edge sends their requests there (origin/transport/port-80.worker.ts). If it cannot, it
// redirects them to https.
// **Decided: no cache takes part.** Port 80 then takes no slot and no connection of a shard, and none of its failures
// concerns an https visitor. Invariant: such a request is never served from the origin's https port.

import type { Config, Origin, Route } from "../../config/schema/schema.ts";
import type { HeadersList } from "../http/headers-list.ts";

/** The reason in `Cache-Status` when a request bypasses the cache because its visitor uses plain HTTP. */
export const PLAIN_HTTP = "plain-http";

/**
 * Whether a deployment's visitor uses plain HTTP. Only Cloudflare's proxy sends `CF-Visitor`. The local run and
 * `wrangler dev` lack it, and their plain HTTP stands for https.
 */
export const isUnencrypted = (url: string, headers: HeadersList): boolean =>
  url.startsWith("http:") && /"http"/i.test(headers.get("cf-visitor") ?? "");

/**
 * Whether a visitor on plain HTTP requests an https origin. S3 buckets are excluded, because they have neither
 * redirects nor logins.
 */
export function isPlainHttp(
  url: string,
  headers: HeadersList,
  route: Route,
  { origins }: Pick<Config, "origins">,
): boolean {
  if (!isUnencrypted(url, headers)) return false;
  const origin = origins[route.origin];
  return origin !== undefined && /^https:/i.test(origin.url) && origin.s3 === undefined;
}

/** Whether a request is a certificate authority's ACME HTTP challenge (RFC 8555 section 8.3). */
export const isCertificateChallenge = (method: string, url: string): boolean =>
  (method === "GET" || method === "HEAD") && /^http:\/\/[^/]+\/\.well-known\/acme-challenge\/[\w-]+$/.test(url);

/**
 * Whether a route's plain-HTTP requests may go to the origin's port 80. Not if the route sets a header to a fixed
 * value, which may be a secret that the origin relies on. Not with a rewrite or signed URLs, because the origin would
 * redirect to another URL than the visitor's. Not with `residency`, under which only shards may forward requests.
 */
export function allowsPort80({ actions, residency }: Route): boolean {
  const values = [actions?.request?.set, actions?.request?.add].flatMap((rules) => Object.values(rules ?? {}));
  return (
    (residency ?? actions?.rewrite ?? actions?.signed) === undefined &&
    values.every((value) => typeof value !== "string")
  );
}

/**
 * The origin with an `http://` URL on port 80. Undefined for a bucket, and for an origin with an explicit port, because
 * port 80 of that machine may be another site's.
 */
export function atPort80(origin: Origin): Origin | undefined {
  const { host, port } = new URL(origin.url);
  const hasOwnPort = port !== "" || /:\d+$/.test(origin.host ?? "");
  return hasOwnPort || origin.s3 !== undefined ? undefined : { ...origin, url: `http://${host}` };
}

/** The same URL under https, without its port: Cloudflare's other ports for plain HTTP, such as 8080, have no TLS. */
export const secureUrlOf = (url: string): string =>
  url.replace(/^http:\/\/([^/?]*?)(?::\d+)?(?=[/?]|$)/i, "https://$1");

/** The failures after which a server has certainly not carried out a request (RFC 9209 section 2.3). */
const NOT_DELIVERED: readonly string[] = ["connection_refused", "dns_error"];

/**
 * The status for redirecting a visitor to https after the origin's port 80 gave no response. An outage gets a temporary
 * redirect, and a configuration error a permanent one. Undefined if a redirect could make a write happen twice.
 */
export function redirectStatusAfter(method: string, proxyError: string): 301 | 302 | 307 | 308 | undefined {
  const isRead = method === "GET" || method === "HEAD";
  if (proxyError === "proxy_configuration_error") return isRead ? 301 : 308;
  if (isRead) return 302;
  return NOT_DELIVERED.includes(proxyError) ? 307 : undefined;
}
