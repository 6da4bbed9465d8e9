// Warns of hosts that are a way around the zone's rules, and says how to close them. Pure. A Worker's fetch within its
// zone skips all security settings (workerd, `global_fetch_strictly_public`). So a WAF rule for www.example.com does
// not protect the same origin at staging.example.com. The zone's rules are never read: a deployment's token has no
// permission for them.

import { environmentOption, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { coversHost } from "../../../config/deployment/public-routes.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";

type Route = Config["routes"][number];

/** Whether a list of patterns covers a host. An absent list covers all. */
const covers = (patterns: readonly string[] | undefined, host: string): boolean =>
  patterns?.some((pattern) => coversHost({ pattern }, host)) ?? true;

/** The routes that can send a host's requests to an origin. */
function routesFor(host: string, { routes, aliases }: Config): Route[] {
  const site = aliases[host] ?? host;
  const matching = routes.filter(({ match }) => covers(match.hosts, site));
  const last = matching.findIndex(
    ({ match: { hosts: _, paths = ["/*"], ...conditions } }) =>
      paths.includes("/*") && Object.keys(conditions).length === 0,
  );
  return matching
    .slice(0, last < 0 ? undefined : last + 1)
    .filter(({ actions }) => !actions?.redirect?.hosts?.from.includes(host));
}

const isForProduction = ({ environment = "production" }: PlatformSettings): boolean => environment === "production";

/**
 * Whether one of the newly routed hosts is staging's, and reaches an origin without a password. **Decided: production's
 * further hosts get only the warning**, because most sites have two names.
 */
export const opensStaging = (taken: readonly string[], settings: PlatformSettings, config: Config): boolean =>
  !isForProduction(settings) && describeOpenHosts(taken, taken, settings, config).length > 0;

/**
 * Warns if newly routed hosts (`taken`) expose an origin under a further name, which the zone's rules may not cover.
 * `all`: this environment's site hosts.
 */
export function describeOpenHosts(
  taken: readonly string[],
  all: readonly string[],
  settings: PlatformSettings,
  config: Config,
): string[] {
  const isProduction = isForProduction(settings);
  const served = new Map(all.map((host) => [host, routesFor(host, config)]));
  const isShared = (name: string, host: string): boolean =>
    host.startsWith("*") ||
    all.some((other) => other !== host && served.get(other)?.some(({ origin }) => origin === name));
  const opens = (route: Route, host: string): boolean => {
    const origin = config.origins[route.origin];
    const { site, route: own } = layersOf(route);
    const isClosed = [site, own].some(({ password }) => password && covers(password.hosts, host));
    if (origin === undefined || isClosed) return false;
    const sent = origin.host?.toLowerCase() ?? new URL(origin.url).hostname;
    // In production, a server that gets the visitor's `Host` is assumed to have a separate site for each host.
    return sent !== host && (!isProduction || (sent !== "client" && isShared(route.origin, host)));
  };
  const open = all.filter((host) => taken.includes(host) && served.get(host)?.some((route) => opens(route, host)));
  if (open.length === 0) return [];
  const secret = isProduction ? "SITE_PASSWORD" : "STAGING_PASSWORD";
  return [
    `warning: WAF rules and Access for another host do not cover ${open.join(", ")}. Pages that they close, such as /admin, are public there.`,
    "  Extend those rules in Cloudflare's dashboard. Or, to close a whole host, add this to your configuration, and set the secret:",
    `    actions: { password: { secret: "${secret}", hosts: ${JSON.stringify(open)} } },`,
    `    npx meridian wrangler secret put ${secret}${environmentOption(settings)}`,
  ];
}
