// Which sites' scripts may read a route's responses (Fetch standard, "CORS protocol"). The edge responds to preflights
// without asking the origin server. That server's own CORS headers are replaced, because they were meant for the request
// that filled the cache. `Vary: Origin` is added only for the client: shared fills never send `Origin`, so entries do not
// vary by it.

import type { Actions } from "../../config/schema/action-schema.ts";
import { HeadersList } from "../http/headers-list.ts";

export type CorsRules = NonNullable<Actions["cors"]>;

export const isPreflight = (method: string, headers: HeadersList): boolean =>
  method === "OPTIONS" && headers.has("origin") && headers.has("access-control-request-method");

/**
 * The headers of the 204 to a preflight. A site that is not allowed gets no CORS permissions, which browsers treat as a
 * refusal.
 */
export function preflightHeaders(rules: CorsRules, request: HeadersList): HeadersList {
  const headers = new HeadersList();
  const origin = allowedOrigin(rules, request.get("origin"));
  headers.append("vary", "Origin, Access-Control-Request-Method, Access-Control-Request-Headers");
  headers.append("cache-control", "no-store");
  if (origin === undefined) return headers;
  headers.append("access-control-allow-origin", origin);
  if (rules.credentials) headers.append("access-control-allow-credentials", "true");
  headers.append("access-control-allow-methods", rules.methods.join(", "));
  if (rules.headers.length > 0) headers.append("access-control-allow-headers", rules.headers.join(", "));
  headers.append("access-control-max-age", `${rules.maxAgeSeconds}`);
  return headers;
}

/** Replaces a response's `Access-Control-*` headers by those that the route's rules give this request. */
export function addCorsHeaders(rules: CorsRules, request: HeadersList, response: HeadersList): void {
  for (const name of new Set([...response].map(([name]) => name))) {
    if (name.startsWith("access-control-")) response.delete(name);
  }
  // With `origins: "any"` all sites get the same response, so Vary is not needed. With a list every response needs it,
  // even one to a request without Origin.
  if (rules.origins !== "any") addVary(response, "Origin");
  const origin = allowedOrigin(rules, request.get("origin"));
  if (origin === undefined) return;
  response.append("access-control-allow-origin", origin);
  if (rules.credentials) response.append("access-control-allow-credentials", "true");
  if (rules.expose.length > 0) response.append("access-control-expose-headers", rules.expose.join(", "));
}

export function addVary(headers: HeadersList, name: string): void {
  const vary = headers.get("vary");
  const names = (vary ?? "").split(",").map((part) => part.trim().toLowerCase());
  if (names.includes(name.toLowerCase()) || names.includes("*")) return;
  headers.set("vary", vary === undefined || vary.trim() === "" ? name : `${vary}, ${name}`);
}

function allowedOrigin({ origins }: CorsRules, origin: string | undefined): string | undefined {
  if (origins === "any") return "*";
  return origin !== undefined && origins.some((pattern) => matches(pattern, origin)) ? origin : undefined;
}

/**
 * Whether an origin matches: exactly, or by a `*` for one or more labels before the host. Browsers send origins in
 * lower case and without a default port.
 */
function matches(pattern: string, origin: string): boolean {
  const star = pattern.indexOf("*");
  if (star < 0) return pattern === origin;
  const [scheme, ending] = [pattern.slice(0, star), pattern.slice(star + 1)];
  if (!origin.startsWith(scheme) || !origin.endsWith(ending)) return false;
  return /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)*$/.test(origin.slice(scheme.length, origin.length - ending.length));
}
