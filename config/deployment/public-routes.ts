// Where clients reach a deployment: the routes and custom domains of wrangler.toml, in one form. A Worker cannot query
// the platform for them, so they are built into its script (environments.ts). Patterns follow Cloudflare's documents
// ("Routes", "Matching behavior"): an optional scheme, a host that may begin with `*`, a path that may end with `*`.

import { parseJson } from "../runtime/parse-json.ts";

/** A route or a custom domain of the platform. */
export interface PublicRoute {
  /** The pattern from wrangler.toml, such as `*.example.com/*`. */
  readonly pattern: string;
  /**
   * With a custom `domain`, the host's DNS record points to the Worker. With a `route`, it points to a server behind
   * the Worker.
   */
  readonly kind: "route" | "domain";
  /** The route's `zone_name` in wrangler.toml, if any. */
  readonly zone?: string | undefined;
}

/** The variable in which `meridian deploy` passes the JSON of a deployment's `PublicRoute[]`. */
export const ROUTES_VARIABLE = "MERIDIAN_ROUTES";

/** The variable by which an environment of wrangler.toml replaces `controlHost`. */
export const CONTROL_HOST_VARIABLE = "MERIDIAN_CONTROL_HOST";

export function routesIn(variable: string): readonly PublicRoute[] {
  const routes = parseJson(variable);
  return Array.isArray(routes) ? routes : [];
}

type Patterned = Pick<PublicRoute, "pattern">;

const withoutScheme = ({ pattern }: Patterned): string => pattern.replace(/^https?:\/\//i, "");

/** The pattern's host in lower case, with its `*`. */
export const hostPattern = (route: Patterned): string => withoutScheme(route).replace(/\/.*/, "").toLowerCase();

/** The pattern's path, with its `*`. A custom domain has every path. */
export const pathPattern = (route: PublicRoute): string =>
  route.kind === "domain" ? "/*" : withoutScheme(route).replace(/^[^/]*/, "") || "/";

/**
 * Whether a route's host pattern matches `host`, ignoring paths. A wildcard `host`, such as `*.example.com`, must be
 * matched completely.
 */
export function coversHost(route: Patterned, host: string): boolean {
  const own = hostPattern(route);
  return own.startsWith("*") ? host.endsWith(own.slice(1)) : host === own;
}

/** Whether a host can have a Cloudflare route. Loopback and workers.dev names cannot. */
export const isRoutable = (host: string): boolean => !/(?:^|\.)localhost$|\.workers\.dev$|^127\./.test(host);

/** Whether a host is the zone's own name, or a name below it. */
export const isWithin = (host: string, zone: string): boolean => `.${host}`.endsWith(`.${zone}`);

/**
 * Whether a host may be in the route's zone. If the route names no zone, the last two labels of its host are taken as
 * the zone.
 */
export const mayShareZone = (route: PublicRoute, host: string): boolean =>
  isWithin(host, route.zone ?? hostPattern(route).replace(/^\*/, "").split(".").slice(-2).join("."));

/**
 * Whether a route has a wildcard host, such as `*.example.com`, in the same zone as `server`. Only the zone's owner
 * controls those names.
 */
export const isWildcardInZoneOf = (route: PublicRoute, server: string): boolean =>
  hostPattern(route).startsWith("*.") && mayShareZone(route, hostPattern(route)) && mayShareZone(route, server);

/** The routes that serve a site: all but the control API's. */
export const siteRoutes = (routes: readonly PublicRoute[], controlHost: string | undefined): PublicRoute[] =>
  routes.filter((route) => hostPattern(route) !== controlHost);
