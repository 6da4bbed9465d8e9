// Decides where a request is sent: only to the scheme, host and port of a configured origin. The request's path adds a
// path and a query, never another host. This file also decides which `Host` the origin sees. In workerd that header
// always comes from the URL, so a binding (`ORIGIN_<NAME>`, which always leads to the same place) can send any host.
// The global `fetch` can send only the origin's own host, or a fixed host with the platform's `resolveOverride`. A
// client's `Host` is never resolved.

import { LIMITS } from "../../config/limits.ts";
import { memoized } from "../../config/runtime/memoized.ts";
import type { Origin } from "../../config/schema/schema.ts";

/** How a request reaches the origin: a binding ignores the URL's host, the global `fetch` resolves it. */
export type Reach = "binding" | "global-fetch";

export interface Target {
  readonly kind: "target";
  /** The URL to fetch; its host is the `Host` that the origin sees. */
  readonly url: string;
  /** The name to resolve instead of the URL's host: the platform's `cf.resolveOverride`, which takes no port. */
  readonly resolveOverride?: string;
}

export interface RefusedOrigin {
  readonly kind: "refused";
  readonly reason: "bad-path" | "bad-origin" | "bad-host" | "client-host-needs-binding";
}

/**
 * A path with an optional query in visible ASCII. URL parsers drop or rewrite other characters, so the path would
 * change after this check.
 */
const PATH = /^\/[!-"$-[\]-~]*$/;
/** Host and optional port as in RFC 9110 section 7.2: no user, no path, nothing that a URL parser would reinterpret. */
const HOST = /^(?:[a-z0-9._-]{1,253}|\[[0-9a-f:.]{2,45}\])(?::[0-9]{1,5})?$/i;

const isHost = memoized((host) => HOST.test(host) && URL.canParse(`http://${host}`));

/** The parts of an origin's URL; false unless it names an HTTP server and nothing else. */
const addressOf = memoized((url) => {
  if (!URL.canParse(url)) return false;
  const { protocol, username, password, host, hostname, port, pathname, search } = new URL(url);
  const isBare = username === "" && password === "" && pathname === "/" && search === "";
  return isBare && (protocol === "http:" || protocol === "https:") && { protocol, host, hostname, port };
});

/** The host and port in an origin's URL. */
export const hostOf = memoized((url) => new URL(url).host);

/**
 * The URL for `path` (which begins with `/` and may have a query). `clientHost` is the client's `Host`. Refused:
 * another host, an invalid path, and `host: "client"` without a binding, because resolving a client's name would let
 * the client choose the origin.
 */
export function resolveOrigin(origin: Origin, path: string, reach: Reach, clientHost?: string): Target | RefusedOrigin {
  const refuse = (reason: RefusedOrigin["reason"]): RefusedOrigin => ({ kind: "refused", reason });
  if (path.length > LIMITS.urlCharacters || !PATH.test(path)) return refuse("bad-path");
  const base = addressOf(origin.url);
  if (!base) return refuse("bad-origin");

  const own = base.host;
  if (origin.host === "client" && reach === "global-fetch") return refuse("client-host-needs-binding");
  const wanted = (origin.host === "client" ? clientHost : origin.host) ?? own;
  if (!isHost(wanted)) return refuse("bad-host");
  const url = `${base.protocol}//${wanted}${path}`;
  if (reach === "binding" || wanted.toLowerCase() === own) return { kind: "target", url };

  // `resolveOverride` changes the resolved name, not the port: a fixed host without a port keeps the origin's own.
  const withPort =
    /:[0-9]+$/.test(wanted) || base.port === "" ? url : `${base.protocol}//${wanted}:${base.port}${path}`;
  return { kind: "target", url: withPort, resolveOverride: base.hostname };
}

/**
 * Whether the platform's cache could serve a request with this method. Bypassing that cache adds a `Cache-Control`,
 * which an upload must not get: a bucket would store the header with the object.
 */
export const isCachedByPlatform = (method: string): boolean => method === "GET" || method === "HEAD";

/** The options for the platform's `fetch`, besides the request: members of a Worker's `RequestInit`. */
export function platformOptions({ resolveOverride }: Pick<Target, "resolveOverride">, method = "GET") {
  const cache = isCachedByPlatform(method) ? "no-store" : undefined;
  // The platform's own cache lies between a Worker's fetch and the origin. It could return bytes from before a purge,
  // although their fetch seems to begin now. Only this mode bypasses it (Workers documentation, "Fetch").
  // mutant: the-platforms-cache
  return { cache, ...(resolveOverride !== undefined && { cf: { resolveOverride } }) } as const;
}

/**
 * Harmless defaults for `Cache-Control` and `Pragma` in origin requests. Without them the runtime sends `no-cache`, so
 * Express and Next.js never respond with 304, and Apache's cache is bypassed. `0` is the only pragma that nginx's
 * `proxy_cache_bypass $http_pragma` treats as absent.
 */
export const NEUTRAL_HEADERS = [
  ["cache-control", "min-fresh=0"],
  ["pragma", "0"],
] as const;
