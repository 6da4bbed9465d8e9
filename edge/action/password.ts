// Which password a request needs (`actions.password`), by HTTP basic authentication (RFC 7617).
// **Decided: at its hosts, a route's own password replaces the site's**, because a request can carry only one. At all
// other hosts the site's still holds, so only `password: false` opens a route.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import { layersOf } from "../../config/schema/site-actions.ts";
import type { FieldLine, Fields } from "../http/fields.ts";
import type { Admitted } from "../request/admit.ts";
import { anyOf, hostOf } from "../route/match-route.ts";

const rulesOf = memoizedFor((route: Route) =>
  Object.entries(layersOf(route)).flatMap(([layer, { password }]) =>
    password ? [{ isOwn: layer === "route", secret: password.secret, covers: anyOf(password.hosts) }] : [],
  ),
);

/** The names of the secrets that a request's password must equal. An alias serves its site's pages, so both names count. */
export function passwordsFor({ route, guardedBy = [], host, alias = host }: Admitted): string[] {
  if (route.actions?.password === undefined && guardedBy.length === 0) return [];
  const rules = [route, ...guardedBy]
    .flatMap((one) => rulesOf(one))
    .filter(({ covers }) => covers(hostOf(host)) || covers(hostOf(alias)));
  const own = rules.filter(({ isOwn }) => isOwn);
  return (own.length > 0 ? own : rules).map(({ secret }) => secret);
}

const rulesOfSite = memoizedFor(({ routes }: Config) => routes.flatMap((route) => rulesOf(route)));

/**
 * The names of the secrets that a request may carry without need. A browser that was asked at `/admin` sends the password
 * to all paths of that host (section 2.2).
 */
export function passwordsAtHost({ config, host, alias = host }: Admitted, fields: Fields): string[] {
  if (!/^basic /i.test(fields.get("authorization") ?? "")) return [];
  const rules = rulesOfSite(config).filter(({ covers }) => covers(hostOf(host)) || covers(hostOf(alias)));
  return [...new Set(rules.map(({ secret }) => secret))];
}

/** Whether any route has a password. */
export const hasPasswords = (config: Config): boolean => rulesOfSite(config).length > 0;

/** The fields of a request whose `Authorization` was meant for the edge. */
export const withoutPassword = (fields: Fields): Fields => fields.only((name) => name !== "authorization");

/** Makes a browser ask its user. Browsers remember one password for each realm, so each secret's name is a realm. */
export const askForPassword = (secretName: string): FieldLine => [
  "www-authenticate",
  `Basic realm="${secretName}", charset="UTF-8"`,
];
