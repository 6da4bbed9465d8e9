// Which password closes a route at a host (`actions.password`).
// **Decided: at its hosts, a route's own password replaces the site's**, because a request can carry only one. At all
// other hosts the site's still holds, so only `password: false` opens a route.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Route } from "../../config/schema/schema.ts";
import { layersOf } from "../../config/schema/site-actions.ts";
import { anyOf, hostOf, type RouteSubject } from "./match-route.ts";

/** The names of the secrets that hold a route's passwords: the site-wide one, and the route's own. */
export type Passwords = Readonly<Partial<Record<"site" | "route", string>>>;

const rulesOf = memoizedFor((route: Route) =>
  Object.entries(layersOf(route)).flatMap(([layer, { password }]) =>
    password ? [{ layer, secret: password.secret, covers: anyOf(password.hosts) }] : [],
  ),
);

/** A route's passwords that cover a request's host. An alias serves its site's pages, so both names count. */
export function passwordsAt(route: Route, { host, alias = host }: Pick<RouteSubject, "host" | "alias">): Passwords {
  const rules = rulesOf(route).filter(({ covers }) => covers(hostOf(host)) || covers(hostOf(alias)));
  return Object.fromEntries(rules.map(({ layer, secret }) => [layer, secret]));
}

/**
 * Whether `route` would bypass the site-wide password that protects `other` at this host, by having a different
 * password.
 */
export function replacesSitePassword(route: Route, other: Route, subject: RouteSubject): boolean {
  const own = passwordsAt(route, subject).route;
  const { site, route: othersOwn } = passwordsAt(other, subject);
  return own !== undefined && site !== undefined && othersOwn === undefined && own !== site;
}

/** Whether `route` has its own password while `other` has a site-wide one. Hosts are not considered. */
export const mayReplaceSitePassword = (route: Route, other: Route): boolean =>
  layersOf(route).route.password !== undefined && layersOf(other).site.password !== undefined;
