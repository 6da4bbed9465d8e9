// Compares the hosts of wrangler.toml with those of its other environments and with those of the configuration. Pure.
// An environment inherits the main one's routes, and wrangler takes over a custom domain without asking, so a shared
// host is an error. An environment without a site is never refused here: that is how Meridian is taken off a host.

import type { Ingress } from "../../../config/deployment/origin-reach.ts";
import {
  allRoutes,
  fileOf,
  ingressOf,
  namedHosts,
  originKind,
  type PlatformSettings,
  publicRoutes,
  sectionOf,
} from "../../../config/deployment/platform-settings.ts";
import {
  CONTROL_HOST_VARIABLE,
  coversHost,
  hostPattern,
  isRoutable,
  mayShareZone,
  type PublicRoute,
  pathPattern,
  siteRoutes,
} from "../../../config/deployment/public-routes.ts";
import { whyNoControlHost } from "../../../config/schema/rules.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { error, type Finding, warning } from "./deploy-checks.ts";
import { describeOpenHosts } from "./open-hosts.ts";

/** Cloudflare limits a Worker's variable to 5 KB. */
const VARIABLE_BYTES = 5_000;

export function checkHosts(settings: PlatformSettings, config: Config): Finding[] {
  const shared = checkSeparation(settings, config);
  // Stops here: further findings about another environment's hosts would only distract.
  if (shared.length > 0) return shared;
  const ingress = ingressOf(settings, config);
  return [
    ...checkControlHost(settings, ingress),
    ...checkSites(settings, config, ingress),
    ...checkOriginsElsewhere(settings, config, ingress),
    ...checkWorkersDev(settings),
  ];
}

/** The routes as JSON, for `ROUTES_VARIABLE`; undefined if there are none, or more than a variable holds. */
export function routesVariable(settings: PlatformSettings): string | undefined {
  const routes = publicRoutes(settings);
  const text = JSON.stringify(routes);
  return routes.length > 0 && new TextEncoder().encode(text).length <= VARIABLE_BYTES ? text : undefined;
}

/** The two `workers_dev` lines that are offered to a user whose wrangler.toml has no routes. */
export const WORKERS_DEV_CHOICE: readonly string[] = [
  "workers_dev = false  # only routes lead to Meridian",
  "workers_dev = true   # the site is public on workers.dev",
];

function checkWorkersDev(settings: PlatformSettings): Finding[] {
  if (settings.name === undefined || settings.workers_dev !== undefined || publicRoutes(settings).length > 0) return [];
  const detail = "is not set: without routes, the site is public on workers.dev, where your zone's rules do not apply";
  const remedy = {
    advice: `Add routes, or write one of these lines ${sectionOf(settings)}`,
    lines: WORKERS_DEV_CHOICE,
  };
  return [{ ...warning(placeOf(settings, "workers_dev"), detail), remedy }];
}

const placeOf = (settings: PlatformSettings, field: string): string =>
  `${fileOf(settings)}: ${settings.environment === undefined ? "" : `env.${settings.environment}.`}${field}`;

const nameOf = ({ environment }: PlatformSettings): string => environment ?? "the main environment";

/**
 * Refuses an environment that would take another's Worker name or hosts. The main environment is never refused. An
 * unused host under another's wildcard is allowed.
 */
function checkSeparation(settings: PlatformSettings, config: Config): Finding[] {
  const { environment, others = [] } = settings;
  if (environment === undefined) return [];
  const own = publicRoutes(settings);
  for (const other of others) {
    if (other.name === settings.name)
      return [error(placeOf(settings, "name"), `is that of ${nameOf(other)}, which it would replace: change it`)];
    const { routes, controlHost } = ingressOf(other, config);
    const named = [...(other.environment === undefined ? namedHosts(config) : []), controlHost ?? ""];
    const theirs = [...routes.map(hostPattern), ...named.filter((host) => routes.some((one) => coversHost(one, host)))];
    const taken = [...new Set(theirs)].filter((host) => own.some((route) => coversHost(route, host)));
    if (taken.length === 0) continue;
    const detail =
      `would take ${taken.join(" and ")} from ${nameOf(other)}: ` +
      `under [env.${environment}], write routes = [] or routes with other hosts`;
    return [error(placeOf(settings, "routes"), detail)];
  }
  return [];
}

function checkControlHost(settings: PlatformSettings, { routes, controlHost, workersDev }: Ingress): Finding[] {
  if (controlHost === undefined) return [];
  const isOwn = settings.vars?.[CONTROL_HOST_VARIABLE] !== undefined;
  const variable = placeOf(settings, `vars.${CONTROL_HOST_VARIABLE}`);
  const place = isOwn ? variable : "controlHost";
  const invalid = whyNoControlHost(controlHost);
  if (invalid !== undefined) return [error(place, invalid)];
  const isDevName = workersDev && controlHost.startsWith(`${settings.name}.`) && controlHost.endsWith(".workers.dev");
  if (isDevName || routes.some((route) => coversHost(route, controlHost) && pathPattern(route) === "/*")) return [];
  if (settings.environment !== undefined && !isOwn) {
    const detail = `is not set: ${settings.environment} has no control API, so nothing can be purged there; give it a host of its own, and a route for that`;
    return [warning(variable, detail)];
  }
  // Without a file, or with routes that are managed in the dashboard, there is nothing to compare.
  if (routes.length === 0 && (settings.name === undefined || settings.workers_dev === false)) return [];
  const detail = `${controlHost} has no route, so nothing could be purged: add { pattern = "${controlHost}", custom_domain = true } to routes in ${fileOf(settings)}`;
  return [(routes.length === 0 ? warning : error)(place, detail)];
}

/**
 * Checks that the configuration has a route for each site host. Otherwise the host would respond to every request with
 * 404.
 */
function checkSites(settings: PlatformSettings, config: Config, { routes, controlHost }: Ingress): Finding[] {
  const sites = siteRoutes(routes, controlHost);
  const isServed = (site: PublicRoute): boolean => {
    const host = config.aliases[hostPattern(site)] ?? hostPattern(site);
    const meets = (pattern: string): boolean => coversHost({ pattern }, host) || coversHost(site, pattern);
    return config.routes.some(({ match }) => match.hosts?.some((one) => meets(one.toLowerCase())) ?? true);
  };
  const findings = sites.flatMap((site) => {
    const place = placeOf(settings, "routes");
    if (!isServed(site)) {
      const detail = `has ${site.pattern}, for which no route of the configuration matches: add "${hostPattern(site)}" to a route's match.hosts`;
      return [(settings.hasOwnWorker ? warning : error)(place, detail)];
    }
    const detail = `has ${site.pattern}, which matches only its first page, and only without a query: end it with /*`;
    return pathPattern(site) === "/" ? [warning(place, detail)] : [];
  });
  if (sites.length === 0 || settings.environment !== undefined) return findings;
  const all = allRoutes(settings);
  const unrouted = namedHosts(config).filter(
    (host) => isRoutable(host) && !all.some((route) => coversHost(route, host)),
  );
  const detail = `lacks ${unrouted.join(", ")}, which the configuration names: Meridian gets no requests for that`;
  return unrouted.length === 0 ? findings : [...findings, warning(placeOf(settings, "routes"), detail)];
}

/**
 * If `host` is served only by a catch-all route, returns the URL of that route's origin. Undefined if the configuration
 * names `host`, or if the origin receives it as `Host`.
 */
export function borrowedOrigin(host: string, { routes, origins, aliases }: Config): string | undefined {
  const general = routes.findLast(({ match }) => match.hosts === undefined);
  const isNamed = routes.some(
    ({ match: { hosts = [], paths = ["/*"] } }) =>
      paths.includes("/*") && hosts.some((pattern) => coversHost({ pattern }, host)),
  );
  const origin = origins[general?.origin ?? ""];
  if (origin === undefined || isNamed || Object.entries(aliases).flat().includes(host)) return undefined;
  const sent = origin.host?.toLowerCase() ?? new URL(origin.url).hostname;
  return sent === host || (sent === "client" && !host.startsWith("*")) ? undefined : origin.url;
}

/**
 * Warns that newly routed hosts (`taken`) will show the catch-all route's origin, which replaces any site or redirect
 * that they have today. A deployment's only host gets no such warning: its origin may just have another name.
 */
export function describeFurtherHosts(
  taken: readonly PublicRoute[],
  settings: PlatformSettings,
  config: Config,
): string[] {
  const { routes, controlHost } = ingressOf(settings, config);
  const hosts = [...new Set(siteRoutes(routes, controlHost).map(hostPattern))];
  const replaced = hosts.flatMap((host) => {
    const isFurther = (hosts.length > 1 || host.startsWith("*")) && taken.some((route) => hostPattern(route) === host);
    const origin = isFurther ? borrowedOrigin(host, config) : undefined;
    if (origin === undefined) return [];
    return (
      `warning: ${host} will show the pages of ${origin}, instead of any other site or redirect that it has today. ` +
      `To keep that, remove it from routes in ${fileOf(settings)}, or give it a route with match.hosts.`
    );
  });
  return [...replaced, ...describeOpenHosts(taken.map(hostPattern), hosts, settings, config)];
}

/**
 * Reports origins whose host is routed to another environment's Worker. A fetch bypasses that route only from the same
 * zone. From elsewhere, such as workers.dev, it reaches the Worker.
 */
function checkOriginsElsewhere(settings: PlatformSettings, config: Config, ingress: Ingress): Finding[] {
  const sites = siteRoutes(ingress.routes, ingress.controlHost);
  if (settings.environment === undefined || (sites.length === 0 && !ingress.workersDev)) return [];
  return Object.entries(config.origins).flatMap(([name, { url, host }]) => {
    const server = new URL(url).hostname;
    const sent = host === undefined || host === "client" ? server : host.toLowerCase();
    const other = settings.others?.find((one) => publicRoutes(one).some((route) => coversHost(route, sent)));
    const isServer = originKind(name, settings) === "server";
    if (!isServer || other === undefined || sites.some((site) => mayShareZone(site, sent))) return [];
    const detail = `${sent} is a host of ${nameOf(other)}, which would respond instead of the server: give ${settings.environment} a host in the same zone`;
    return [sent === server ? warning(`origins.${name}.url`, detail) : error(`origins.${name}.host`, detail)];
  });
}
