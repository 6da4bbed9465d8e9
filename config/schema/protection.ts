// Which routes are protected: using another route in their place would weaken a restriction on access, rate, place or
// storing. The edge applies them to every reading of a path (edge/route/protected-route.ts), and `validate` warns of
// their paths that look like patterns.

import type { Actions } from "./action-schema.ts";
import type { Route } from "./schema.ts";

/** Whether each action keeps clients out. A new action does not compile without an entry. */
const GUARDS: Readonly<Record<keyof Actions, boolean>> = {
  access: true,
  rateLimit: true,
  waitingRoom: true,
  password: true,
  signed: true,
  jwt: true,
  cors: false,
  redirect: false,
  rewrite: false,
  request: false,
  response: false,
  errorPages: false,
};

/** The actions that keep clients out. */
export const GUARDING = (Object.keys(GUARDS) as (keyof Actions)[]).filter((action) => GUARDS[action]);

/** Whether a route has one of those actions, not counting the site's. */
export const hasOwnGuard = ({ actions, actionsFrom }: Route): boolean =>
  GUARDING.some((action) => (actionsFrom?.route ?? actions)?.[action]);

/** Whether a route has a protection of its own. The guards of the site are in `hasSiteGuardsOf`. */
export const isProtected = (route: Route): boolean =>
  route.mode === "bypass" || route.residency !== undefined || hasOwnGuard(route);

/**
 * Whether `route` has switched off no guard that `other` has from the site. Its own password may still replace the
 * site's, depending on the host (edge/route/route-password.ts).
 */
export const hasSiteGuardsOf = (route: Route, { actionsFrom }: Route): boolean =>
  actionsFrom === undefined || GUARDING.every((action) => !actionsFrom.site[action] || route.actionsFrom?.site[action]);
