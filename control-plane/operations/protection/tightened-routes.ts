// Whether the deployed configuration could let a request through that a version refuses, restricts or sends elsewhere.
// A data centre that reaches no region may know only the deployed one (docs/reference/operating.md). **Decided: in doubt, a change
// is a tightening.** Settings that only decide what is cached never are, because such a data centre caches nothing.

import { networkSet } from "../../../config/runtime/geo/ip-network.ts";
import type { Actions } from "../../../config/schema/action-schema.ts";
import type { Config, Route } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";
import { redirectsPathsOf } from "./redirected-paths.ts";
import { routePairs } from "./route-pairs.ts";

/** A route that is stricter in the version. */
export interface TightenedRoute {
  readonly name: string;
  /** The stricter settings. `match`: the version has no route for some requests of this deployed one. */
  readonly settings: readonly string[];
}

type Routing = Pick<Config, "origins" | "routes">;

/** The routes that need a deployment, sorted by name. Both configurations are valid. */
export function tightenedRoutes(version: Routing, compiled: Routing): TightenedRoute[] {
  const found = new Map<string, ReadonlySet<string>>();
  for (const { applied, deployed } of routePairs(version.routes, compiled.routes)) {
    const { name } = applied ?? deployed;
    const settings = applied ? stricterSettings(rulesOf(applied, version), rulesOf(deployed, compiled)) : ["match"];
    if (settings.length > 0) found.set(name, new Set([...(found.get(name) ?? []), ...settings]));
  }
  return [...found.keys()].sort().map((name) => ({ name, settings: [...(found.get(name) ?? [])].sort() }));
}

/** A route with its actions, and with its origin's address in place of the name. */
type RouteRules = Route & Actions;

function rulesOf(route: Route, { origins }: Routing): RouteRules {
  const { url = "", host = "" } = origins[route.origin] ?? {};
  return { ...route, ...route.actions, origin: `${new URL(url).origin} ${host}` };
}

const stricterSettings = (applied: RouteRules, deployed: RouteRules): string[] =>
  Object.entries(IS_ENFORCED).flatMap(([setting, isEnforced]) =>
    layers(applied).every((one) => layers(deployed).some((other) => isEnforced(one, other))) ? [] : setting,
  );

/** The rules with the site's guards, and with the route's own: a request must pass both. */
const layers = (rules: RouteRules): RouteRules[] =>
  rules.actionsFrom === undefined
    ? [rules]
    : Object.values(layersOf(rules)).map(({ access, rateLimit, waitingRoom }) => ({
        ...rules,
        access,
        rateLimit,
        waitingRoom,
      }));

/** The site's rule and the route's, which together decide the password for each host. */
const passwordsOf = (route: Route): string =>
  JSON.stringify(Object.values(layersOf(route)).flatMap(({ password }) => password ?? []));

type Guard = keyof Actions | "origin" | "residency" | "whenCutOff" | "websocket";

const STRICTNESS: Readonly<Record<Route["whenCutOff"], number>> = { serve: 0, revalidate: 1, refuse: 2 };

/** Whether the deployed route is at least as strict. The compiler demands a decision about each new action. */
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
  // Another path or origin may be there to hide a page, and an origin may grant access by a header.
  rewrite: (applied, deployed) => JSON.stringify(applied.rewrite) === JSON.stringify(deployed.rewrite),
  origin: (applied, deployed) => applied.origin === deployed.origin,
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

/** Neither the burst nor the lasting rate may be higher. */
function enforcesRate({ rateLimit: limit }: RouteRules, { rateLimit: deployed }: RouteRules): boolean {
  if (!limit || !deployed) return !limit;
  return (
    deployed.requests <= limit.requests &&
    deployed.requests * limit.perSeconds <= limit.requests * deployed.perSeconds &&
    (limit.binding === undefined || limit.binding === deployed.binding)
  );
}

/** A signature allows only GET and HEAD, unless its route lists other methods. */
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

/** Without `cors`, the origin's own headers apply, which may allow more or less. */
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

/** A redirect keeps a request from the origin, wherever it leads. */
function enforcesRedirects(applied: RouteRules, deployed: RouteRules): boolean {
  const { https, hosts } = applied.redirect ?? {};
  if (https && !deployed.redirect?.https) return false;
  return isSubset(hosts?.from, deployed.redirect?.hosts?.from) && redirectsPathsOf(deployed, applied);
}
