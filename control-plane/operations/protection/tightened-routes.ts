// Finds routes on which an applied version is stricter than the deployed configuration: it refuses, restricts or
// diverts requests that the deployed one lets through. That matters because a new isolate starts with the deployed
// configuration, and keeps it while it reaches no region (docs/reference/operating.md). **Decided: in doubt, a change
// is a tightening.** Changes to caching never are, because nothing is stored under a replaced version.

import { networkSet } from "../../../config/runtime/geo/ip-network.ts";
import type { Actions } from "../../../config/schema/action-schema.ts";
import type { Config, Route } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";
import { redirectsPathsOf } from "./redirected-paths.ts";
import { routePairs } from "./route-pairs.ts";

/** A route that is stricter after `config apply` than in the deployed configuration. */
export interface TightenedRoute {
  readonly name: string;
  /**
   * The names of the stricter settings. The name "match" means that some of this route's requests have no route in the
   * applied configuration.
   */
  readonly settings: readonly string[];
}

type Routing = Pick<Config, "origins" | "routes">;

/** The routes that are stricter in `version` than in the deployed `compiled`, sorted by name. Both must be valid. */
export function tightenedRoutes(version: Routing, compiled: Routing): TightenedRoute[] {
  const found = new Map<string, ReadonlySet<string>>();
  for (const { applied, deployed } of routePairs(version.routes, compiled.routes)) {
    const { name } = applied ?? deployed;
    const settings = applied ? stricterSettings(rulesOf(applied, version), rulesOf(deployed, compiled)) : ["match"];
    if (settings.length > 0) found.set(name, new Set([...(found.get(name) ?? []), ...settings]));
  }
  return [...found.keys()].sort().map((name) => ({ name, settings: [...(found.get(name) ?? [])].sort() }));
}

/** The settings of an origin that send its requests to further servers. */
const SERVER_LISTS = ["backups", "balance", "replicas", "shadow"] as const;
type ServerList = (typeof SERVER_LISTS)[number];

/** Whether a setting selects the servers that get a route's requests, as `origin` and `backups` do. */
export const namesServer = (setting: string): boolean => ["origin", ...SERVER_LISTS].includes(setting);

/** A route with its actions, and with the addresses of its servers in place of their names. */
type RouteRules = Route & Actions & { readonly servers: Readonly<Record<ServerList, readonly string[]>> };

function rulesOf(route: Route, { origins }: Routing): RouteRules {
  const addressOf = (name: string): string => {
    const { url = "", host = "" } = origins[name] ?? {};
    return `${new URL(url).origin} ${host}`;
  };
  const { backups = [], balance, replicas = [], shadow } = origins[route.origin] ?? {};
  const weights = Object.entries(balance ?? { [route.origin]: 1 });
  const servers = {
    backups: backups.map(addressOf),
    balance: weights.filter(([, weight]) => weight > 0).map(([name]) => addressOf(name)),
    replicas: replicas.map(addressOf),
    shadow: shadow !== undefined && shadow.percent > 0 ? [addressOf(shadow.origin)] : [],
  };
  return { ...route, ...route.actions, origin: addressOf(route.origin), servers };
}

/**
 * Whether the `applied` route still uses every server in the `deployed` route's `list`, such as its backups. A server
 * may have moved to another list.
 */
function keepsServers(list: ServerList, applied: RouteRules, deployed: RouteRules): boolean {
  // A changed origin is already reported under `origin`, so its servers are not compared.
  if (applied.origin !== deployed.origin) return true;
  return isSubset(deployed.servers[list], Object.values(applied.servers).flat());
}

const stricterSettings = (applied: RouteRules, deployed: RouteRules): string[] =>
  Object.entries(IS_ENFORCED).flatMap(([setting, isEnforced]) =>
    layers(applied).every((one) => layers(deployed).some((other) => isEnforced(one, other))) ? [] : setting,
  );

/**
 * A route's rules twice: with the site's `access`, `rateLimit` and `waitingRoom`, and with the route's own. A request
 * must pass both.
 */
const layers = (rules: RouteRules): RouteRules[] =>
  rules.actionsFrom === undefined
    ? [rules]
    : Object.values(layersOf(rules)).map(({ access, rateLimit, waitingRoom }) => ({
        ...rules,
        access,
        rateLimit,
        waitingRoom,
      }));

/** The site's and the route's `password` rules, as JSON. Together they decide each host's password. */
const passwordsOf = (route: Route): string =>
  JSON.stringify(Object.values(layersOf(route)).flatMap(({ password }) => password ?? []));

type Guard = keyof Actions | ServerList | "origin" | "residency" | "whenCutOff" | "websocket";

const STRICTNESS: Readonly<Record<Route["whenCutOff"], number>> = { serve: 0, revalidate: 1, refuse: 2 };

/** For each setting, whether the deployed route is at least as strict. The type forces an entry for each new action. */
const IS_ENFORCED: Readonly<Record<Guard, (applied: RouteRules, deployed: RouteRules) => boolean>> = {
  access: ({ access: { allow, deny } = {} }, { access: deployed = {} }) =>
    areAmong(deny, deployed.deny) && (!allow || (deployed.allow !== undefined && areAmong(deployed.allow, allow))),
  rateLimit: enforcesRate,
  waitingRoom: ({ waitingRoom: room }, { waitingRoom: deployed }) =>
    !room ||
    (deployed !== undefined &&
      deployed.visitorsPerMinute <= room.visitorsPerMinute &&
      deployed.minutes <= room.minutes),
  password: (applied, deployed) => !applied.password || passwordsOf(applied) === passwordsOf(deployed),
  signed: enforcesSignature,
  jwt: enforcesToken,
  cors: enforcesCors,
  redirect: enforcesRedirects,
  // Any change counts as stricter: a rewrite or another origin may hide a page, and an origin may grant access by a
  // header.
  rewrite: (applied, deployed) => JSON.stringify(applied.rewrite) === JSON.stringify(deployed.rewrite),
  origin: (applied, deployed) => applied.origin === deployed.origin,
  backups: (applied, deployed) => keepsServers("backups", applied, deployed),
  balance: (applied, deployed) => keepsServers("balance", applied, deployed),
  replicas: (applied, deployed) => keepsServers("replicas", applied, deployed),
  shadow: (applied, deployed) => keepsServers("shadow", applied, deployed),
  request: ({ request = {} }, { request: deployed = {} }) =>
    isSubset(removedBy(request), removedBy(deployed)) && writtenBy(request).join() === writtenBy(deployed).join(),
  response: ({ response = {} }, { response: deployed = {} }) =>
    isSubset(
      [...removedBy(response), ...writtenBy(response)].filter((line) => !CACHING_HEADER.test(line)),
      [...removedBy(deployed), ...writtenBy(deployed)],
    ),
  errorPages: () => true,
  residency: ({ residency }, { residency: deployed }) =>
    !residency || (deployed !== undefined && isSubset(deployed, residency)),
  whenCutOff: (applied, deployed) => STRICTNESS[deployed.whenCutOff] >= STRICTNESS[applied.whenCutOff],
  websocket: (applied, deployed) => applied.websocket !== false || !(deployed.websocket ?? !deployed.residency),
};

const isSubset = (some: readonly string[] = [], all: readonly string[] = []): boolean =>
  some.every((one) => all.includes(one));

const inLowerCase = (names: readonly string[] = []): string[] => names.map((name) => name.toLowerCase());

type HeaderChanges = NonNullable<Actions["request"]>;

const CACHING_HEADER = /^(?:(?:\S+-)?cache-control|surrogate-control|expires|pragma|age|vary)(?: |$)/;

const removedBy = ({ remove }: HeaderChanges): string[] => inLowerCase(remove);

const writtenBy = (changes: HeaderChanges): string[] =>
  (["set", "add"] as const)
    .flatMap((how) =>
      Object.entries(changes[how] ?? {}).map(
        ([name, value]) => `${name.toLowerCase()} ${how} ${JSON.stringify(value)}`,
      ),
    )
    .sort();

type ClientList = NonNullable<Actions["access"]>["allow"];

const areAmong = (some: ClientList, all: ClientList): boolean =>
  isSubset(some?.countries, all?.countries) &&
  (some?.addresses === undefined || networkSet(all?.addresses ?? []).covers(networkSet(some.addresses)));

/** Whether the deployed rate limit is at least as strict, both in its burst and in its sustained rate. */
function enforcesRate({ rateLimit: limit }: RouteRules, { rateLimit: deployed }: RouteRules): boolean {
  if (!limit || !deployed) return !limit;
  return (
    deployed.requests <= limit.requests &&
    deployed.requests * limit.perSeconds <= limit.requests * deployed.perSeconds &&
    (limit.binding === undefined || limit.binding === deployed.binding)
  );
}

/**
 * Whether the deployed route demands signed URLs at least as strictly as the applied route. A signature allows only GET
 * and HEAD, unless its route lists other methods.
 */
function enforcesSignature({ signed, match }: RouteRules, deployed: RouteRules): boolean {
  if (!signed || !deployed.signed) return !signed;
  return (
    Object.entries(deployed.signed.keys).every(([id, secret]) => signed.keys[id] === secret) &&
    (match.methods !== undefined || isSubset(deployed.match.methods, ["GET", "HEAD"]))
  );
}

function enforcesToken({ jwt }: RouteRules, { jwt: deployed }: RouteRules): boolean {
  if (!jwt || !deployed) return !jwt;
  const claims = new Map(Object.entries(deployed.claims ?? {}));
  return (
    (["issuer", "keys", "cookie"] as const).every((name) => jwt[name] === deployed[name]) &&
    (jwt.audience === undefined || jwt.audience === deployed.audience) &&
    Object.entries(jwt.claims ?? {}).every(([name, values]) => claims.has(name) && isSubset(claims.get(name), values))
  );
}

/**
 * Whether the deployed `cors` is at least as strict. Without `cors`, the origin's own headers apply, which may allow
 * more or less.
 */
function enforcesCors({ cors }: RouteRules, { cors: deployed }: RouteRules): boolean {
  if (!cors || !deployed) return cors === deployed;
  return (
    (cors.origins === "any" || (deployed.origins !== "any" && isSubset(deployed.origins, cors.origins))) &&
    (cors.credentials || !deployed.credentials) &&
    (["methods", "headers", "expose"] as const).every((list) =>
      isSubset(inLowerCase(deployed[list]), inLowerCase(cors[list])),
    )
  );
}

/**
 * Whether the deployed route redirects every request that the applied one does. Targets do not matter: any redirect
 * keeps a request from the origin.
 */
function enforcesRedirects(applied: RouteRules, deployed: RouteRules): boolean {
  const { https, hosts } = applied.redirect ?? {};
  if (https && !deployed.redirect?.https) return false;
  return isSubset(hosts?.from, deployed.redirect?.hosts?.from) && redirectsPathsOf(deployed, applied);
}
