// Request headers that routes may not use for keys, variants or secrets, and why: some belong to one connection, some
// could be forged by a client, some would share one client's response with others, some select a part or an age rather
// than a variant. Validation and forwarding use the same lists.

/** Headers of one connection, never forwarded (RFC 9110 section 7.6.1), besides those that `Connection` names. */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
  "http2-settings",
]);

/**
 * Headers that an origin may trust for a client's address, host or country, or for the requested path, and that a
 * client could forge. A forged path would reach pages that another route protects.
 */
const CLAIMS: ReadonlySet<string> = new Set([
  "forwarded",
  "x-host",
  "x-http-host-override",
  "x-original-host",
  "x-original-uri",
  "x-original-url",
  "x-rewrite-url",
  "x-real-ip",
  "x-client-ip",
  "x-cluster-client-ip",
  "x-original-forwarded-for",
  "true-client-ip",
  "fastly-client-ip",
  // CGI turns this header into HTTP_PROXY, which many HTTP clients on servers use as their own proxy.
  "proxy",
]);

/**
 * A header name as CGI, WSGI and similar gateways map it: there `X_Real.IP` equals `X-Real-IP` (RFC 3875 section
 * 4.1.18).
 */
export const asGatewaysRead = (name: string): string => name.replace(/[^0-9a-z]/g, "-");

/**
 * Whether a client's header `name` equals Meridian's header `own` for a gateway such as CGI, which treats `_` as `-`.
 * Both names must be in lower case.
 */
export const readsAs = (name: string, own: string): boolean => asGatewaysRead(name) === asGatewaysRead(own);

/**
 * Whether a header with this lower-case name identifies or locates a client, so that only Meridian may set it. A
 * client's header of this name is not forwarded, in any spelling that an origin's gateway would treat as equal. `Cf-`
 * belongs to the platform, which adds its own; only `Cf-Access-Jwt-Assertion` may pass, because it is signed.
 */
export function isClaim(name: string): boolean {
  const read = asGatewaysRead(name);
  return (
    CLAIMS.has(read) ||
    read.startsWith("x-forwarded-") ||
    read.startsWith("meridian-") ||
    (read.startsWith("cf-") && name !== "cf-access-jwt-assertion")
  );
}

/** Headers with a fixed role in caching by RFC 9110 and 9111, which therefore select no variant. */
const PROTOCOL: ReadonlySet<string> = new Set([
  "age",
  "cache-control",
  "content-length",
  "expect",
  "if-match",
  "if-modified-since",
  "if-none-match",
  "if-range",
  "if-unmodified-since",
  "max-forwards",
  "pragma",
  "range",
]);

/**
 * Why a route's key or variants cannot use a request header of this name, in any case, and what to do; undefined if
 * they can.
 */
export function whyReserved(headerName: string): string | undefined {
  const name = headerName.toLowerCase();
  if (name === "cookie") return "list the cookies that matter in key.cookies instead";
  if (name === "authorization")
    return 'responses to it are one client\'s own; list it in key.headers, or use mode: "bypass" for such a route';
  if (name === "host") return "every key includes the host";
  if (HOP_BY_HOP.has(name)) return "it belongs to one connection and is never forwarded";
  if (isClaim(name))
    return "it is reserved, because origins trust it; with key.country, the origin gets the country as Meridian-Country";
  if (name === "via" || name === "cdn-loop" || name === "traceparent" || name === "tracestate") {
    return "Meridian sets it on every request";
  }
  if (PROTOCOL.has(name)) return "it controls caching (RFC 9110, RFC 9111) and selects no variant";
  return undefined;
}

/** Prefix of every internal header; such headers are removed from outside requests. */
export const INTERNAL_PREFIX = "meridian-internal-";
