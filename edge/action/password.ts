// Which password a request needs (`actions.password`), by HTTP basic authentication (RFC 7617).
// The edge removes a password that it has checked, so all its holders share responses, and no origin sees it.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import type { HeaderLine, HeadersList } from "../http/headers-list.ts";
import type { Admitted } from "../request/admit.ts";
import { passwordsAt } from "../route/route-password.ts";

/**
 * The names of the secrets that a request's password must equal: its route's, and those of the routes in `guardedBy`.
 * For example, if the route for `/preview/*` guards `/preview`, that route's password is required there instead of the
 * site-wide password.
 */
export function passwordsFor(admitted: Admitted): string[] {
  const { route, guardedBy = [] } = admitted;
  if (route.actions?.password === undefined && guardedBy.length === 0) return [];
  const ofGuards = guardedBy.map((guard) => passwordsAt(guard, admitted));
  const { site, route: own } = passwordsAt(route, admitted);
  const hasOwnGuard = ofGuards.some((guard) => guard.route !== undefined);
  const needed = [own ?? (hasOwnGuard ? undefined : site), ...ofGuards.map((guard) => guard.route ?? guard.site)];
  return [...new Set(needed.filter((secret) => secret !== undefined))];
}

const closedRoutes = memoizedFor(({ routes }: Config): Route[] => routes.filter(({ actions }) => actions?.password));

/**
 * The names of the secrets of all passwords on the request's host; none without Basic authentication. A browser that
 * was challenged at `/admin` sends that password to all paths of the host (RFC 7617 section 2.2).
 */
export function passwordsAtHost(admitted: Admitted, headers: HeadersList): string[] {
  if (!/^basic /i.test(headers.get("authorization") ?? "")) return [];
  return [...new Set(closedRoutes(admitted.config).flatMap((route) => Object.values(passwordsAt(route, admitted))))];
}

export const hasPasswords = (config: Config): boolean => closedRoutes(config).length > 0;

/** The headers without `Authorization`, for a request whose password the edge has checked. */
export const withoutPassword = (headers: HeadersList): HeadersList => headers.only((name) => name !== "authorization");

/**
 * The header that makes a browser ask for a password. Browsers remember one password for each realm, so each secret's
 * name is a realm.
 */
export const passwordChallenge = (secretName: string): HeaderLine => [
  "www-authenticate",
  `Basic realm="${secretName}", charset="UTF-8"`,
];
