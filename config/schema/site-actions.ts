// Gives every route the actions that stand beside `routes`. docs/reference/routes.md has the table of what it means to have an
// action in both places, and validate-actions.ts refuses the pairs that have no safe meaning. Invariant: `asOwn` undoes
// a merge, so settings are stored and sent as they were written, and none is merged twice. A route that has no
// switch, on a site without actions, stays the same object. The Worker runs this without the schema.

import { isJsonObject } from "../runtime/parse-json.ts";
import type { Actions, OwnActions } from "./action-schema.ts";
import type { Config, Route } from "./schema.ts";

type Both<Name extends keyof Actions> = NonNullable<Actions[Name]>;
type HeaderRules = Both<"request">;

/** The configuration in which each route has the site's actions, too. Idempotent. */
export function withSiteActions<Of extends Pick<Config, "actions" | "routes">>(config: Of): Of {
  const routes = config.routes.map(asOwn).map((route): Route => {
    const written: OwnActions = route.actions ?? {};
    if (isEmpty(config.actions) && !Object.values(written).includes(false)) return route;
    const site = actionsIn(config.actions, (name) => written[name] !== false);
    return { ...route, actions: merged(site, actionsIn(written)), actionsFrom: { site, route: written } };
  });
  return { ...config, routes };
}

/** The route as its owner wrote it: with only its own actions, and its switches. */
export function asOwn<Of>(route: Of): Of {
  // Validation calls this before it has checked the route.
  if (!isJsonObject(route) || !isJsonObject(route.actionsFrom) || !isJsonObject(route.actionsFrom.route)) return route;
  const { actionsFrom: _layers, actions: _merged, ...rest } = route;
  const { route: actions } = route.actionsFrom;
  return { ...rest, ...(!isEmpty(actions) && { actions }) } as Of;
}

/** The actions in force that a route has from the site, and those that it has by itself. */
export const layersOf = ({ actions = {}, actionsFrom }: Route): Readonly<Record<"site" | "route", Actions>> =>
  actionsFrom === undefined ? { site: {}, route: actions } : { ...actionsFrom, route: actionsIn(actionsFrom.route) };

/** The redirects of paths that are written in one place. */
export type RedirectList = Readonly<NonNullable<Both<"redirect">["paths"]>>;

const NO_REDIRECTS: RedirectList = [];

/** A route's redirects, in the order in which they apply. All routes share the site's list, so derive from it only once. */
export function redirectListsOf(route: Route): readonly [own: RedirectList, site: RedirectList] {
  const { site, route: own } = layersOf(route);
  return [own.redirect?.paths ?? NO_REDIRECTS, site.redirect?.paths ?? NO_REDIRECTS];
}

/** Every `actions` of a configuration once, with the place where it is written. */
export const writtenActions = (config: Pick<Config, "actions" | "routes">): [Actions, ...place: PropertyKey[]][] => [
  [config.actions ?? {}, "actions"],
  ...config.routes.map((route, index): [Actions, ...PropertyKey[]] => [
    layersOf(route).route,
    "routes",
    index,
    "actions",
  ]),
];

/** Whether there is no action and no switch. */
export const isEmpty = (actions: object | undefined): boolean =>
  Object.values(actions ?? {}).every((action) => action === undefined);

const actionsIn = (actions: OwnActions = {}, isOn = (_name: keyof Actions): boolean => true): Actions =>
  Object.fromEntries(Object.entries(actions).filter(([name, action]) => action && isOn(name as keyof Actions)));

const ownOnly = <Action>(_site: Action, own: Action): Action => own;

/** How each action is joined if site and route both have it. A route must not be able to weaken a guard that way. */
const JOINS: { readonly [Name in keyof Required<Actions>]: (site: Both<Name>, own: Both<Name>) => Both<Name> } = {
  // The edge reads these three from the layers, because a request must pass both.
  access: ownOnly,
  rateLimit: ownOnly,
  waitingRoom: ownOnly,
  // The edge reads this from the layers too: the site's holds at the hosts that the route's leaves open.
  password: ownOnly,
  // For these two, validate-actions.ts refuses a route that accepts more than the site.
  signed: ownOnly,
  jwt: (site, own) => ({ ...site, ...own, claims: { ...site.claims, ...own.claims } }),
  cors: ownOnly,
  redirect: joinRedirects,
  rewrite: (site, own) => [...own, ...site],
  // A request's `remove` concerns what the client sent, and a response's `remove` what the client gets.
  request: (site, own) => joinHeaders(site, own, []),
  response: (site, own) => joinHeaders(site, own, own.remove ?? []) as Both<"response">,
  errorPages: joinErrorPages,
};

function merged(site: Actions, own: Actions): Actions {
  const joined = <Name extends keyof Actions>(name: Name) =>
    site[name] && own[name] && { [name]: JOINS[name](site[name], own[name]) };
  return Object.assign({ ...site, ...own }, ...(Object.keys(JOINS) as (keyof Actions)[]).map(joined));
}

function joinRedirects(site: Both<"redirect">, own: Both<"redirect">): Both<"redirect"> {
  const alike = site.hosts?.to === own.hosts?.to ? (site.hosts?.from ?? []) : [];
  return {
    https: site.https || own.https,
    hosts: own.hosts ? { to: own.hosts.to, from: [...own.hosts.from, ...alike] } : site.hosts,
    // Joined on demand, or each route would hold a copy of the site's list. `redirectListsOf` copies nothing.
    get paths() {
      return site.paths && own.paths ? [...own.paths, ...site.paths] : (own.paths ?? site.paths);
    },
  };
}

/** The site's values for the `dropped` names, and for those that the route sets, are left out. */
function joinHeaders(site: HeaderRules, own: HeaderRules, dropped: readonly string[]): HeaderRules {
  const replaced = new Set([...dropped, ...Object.keys(own.set ?? {})].map((name) => name.toLowerCase()));
  const inherited = (values: HeaderRules["set"] = {}) =>
    Object.entries(values).filter(([name]) => !replaced.has(name.toLowerCase()));
  const added = new Map(inherited(site.add).map((line) => [line[0].toLowerCase(), line]));
  for (const [name, value] of Object.entries(own.add ?? {})) {
    const [, before = value] = added.get(name.toLowerCase()) ?? [];
    // RFC 9110 section 5.3: several lines of a header mean the same as one list.
    added.set(name.toLowerCase(), [name, before === value ? value : `${before}, ${value}`]);
  }
  return {
    remove: [...(site.remove ?? []), ...(own.remove ?? [])],
    set: { ...Object.fromEntries(inherited(site.set)), ...own.set },
    add: Object.fromEntries(added.values()),
  };
}

function joinErrorPages(site: Both<"errorPages">, own: Both<"errorPages">): Both<"errorPages"> {
  const taken = new Set<string | number>(own.flatMap(({ statuses }) => statuses));
  const isLeft = (status: string | number): boolean => !taken.has(status) && !taken.has(`${`${status}`[0]}xx`);
  return [...own, ...site.map((page) => ({ ...page, statuses: page.statuses.filter(isLeft) }))];
}
