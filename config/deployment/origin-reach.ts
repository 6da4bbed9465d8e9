// Why a deployed Worker could not reach a server as it is configured. `meridian deploy` and the control API both refuse
// these faults, so a change at run time cannot bring in what a deployment would refuse. A Worker's `Host` is that of
// the URL that it fetches. `resolveOverride` selects another server, but only if both names are in the Worker's zone;
// otherwise the platform ignores it silently (Cloudflare's documents, "Request").

import { parseIpAddress } from "../runtime/world/ip-address.ts";
import { originBinding } from "../schema/origin-binding.ts";
import type { Config, Origin } from "../schema/schema.ts";
import type { ConfigError } from "../schema/schema-errors.ts";
import { hostPattern, mayShareZone, type PublicRoute, siteRoutes } from "./public-routes.ts";

/** Where a deployment gets its requests. */
export interface Entrances {
  readonly routes: readonly PublicRoute[];
  readonly controlHost: string | undefined;
  /** Whether it answers on its workers.dev name. */
  readonly workersDev: boolean;
}

/** The faults of the origin with this name, which is a server. */
export function serverFaults(name: string, origin: Origin, entrances: Entrances): ConfigError[] {
  return Object.entries({ url: whyNoUrl(origin, entrances), host: whyNoHost(origin, entrances) }).flatMap(
    ([field, detail]) => (detail === undefined ? [] : [{ path: `origins.${name}.${field}`, detail }]),
  );
}

function whyNoUrl({ url }: Origin, { routes }: Entrances): string | undefined {
  const { hostname } = new URL(url);
  const unreachable = whyUnreachable(hostname);
  if (unreachable !== undefined)
    return `${url} is ${unreachable}: Cloudflare cannot reach it; give the origin a public name`;
  return routes.some((route) => route.kind === "domain" && hostPattern(route) === hostname)
    ? `${url} is a custom domain of this Worker, which would call itself: use a route, "${hostname}/*", or name the origin's own host`
    : undefined;
}

function whyNoHost({ url, host }: Origin, { routes, controlHost, workersDev }: Entrances): string | undefined {
  if (host === undefined) return undefined;
  const { hostname: server } = new URL(url);
  const sites = siteRoutes(routes, controlHost);
  if (sites.length === 0) {
    return host === "client" && workersDev
      ? '"client" needs the site\'s routes in wrangler.toml: a Worker cannot send its workers.dev name as Host'
      : undefined;
  }
  for (const sent of host === "client" ? sites.map(hostPattern) : [host.toLowerCase().replace(/:\d+$/, "")]) {
    if (sent.startsWith("*"))
      return `"client" is sent only for hosts that wrangler.toml names in full, and ${sent} is a pattern: list its hosts there`;
    if (sent === server || sites.some((site) => mayShareZone(site, sent) && mayShareZone(site, server))) continue;
    return (
      `cannot be sent: ${sent} and ${server} are not both in the zone of a route, so requests and their secret would go to ` +
      `${sent} itself; use the site's name as url, or give the server a proxied CNAME in that zone and use that`
    );
  }
  return undefined;
}

/** Why Cloudflare can never reach a host by this name, if it cannot. */
function whyUnreachable(hostname: string): string | undefined {
  const host = hostname.replace(/^\[|\]$/g, "").toLowerCase();
  const address = parseIpAddress(host);
  // Cloudflare answers a Worker's request to any bare address with error 1003.
  if (address !== undefined) return address.lookup === undefined ? "a private or loopback address" : "a bare address";
  if (host === "localhost" || host.endsWith(".localhost")) return "this machine";
  if (/\.(local|internal|lan|home\.arpa|test|invalid|example)$/.test(host))
    return "a name that resolves only in a local network";
  return host.includes(".") ? undefined : "a name without a domain";
}

/** The faults of a version of the configuration in a running deployment, which knows its bindings by name only. */
export function deployedFaults(
  config: Config,
  entrances: Entrances,
  isBound: (name: string) => boolean,
): ConfigError[] {
  const ofOrigins = Object.entries(config.origins).flatMap(([name, origin]) =>
    isBound(originBinding(name)) ? [] : serverFaults(name, origin, entrances),
  );
  const ofRoutes = config.routes.flatMap(({ actions }, index) => {
    const binding = actions?.rateLimit?.binding;
    if (binding === undefined || isBound(binding)) return [];
    const detail = `names the binding ${binding}, which the deployment does not have`;
    return [{ path: `routes[${index}].actions.rateLimit.binding`, detail }];
  });
  return [...ofOrigins, ...ofRoutes];
}
