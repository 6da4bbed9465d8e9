// A route's actions, prepared once: lists become sets, patterns are normalised, networks are parsed. A route without
// actions has no entry here, and its requests pay for one lookup.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Actions } from "../../config/schema/action-schema.ts";
import type { Route } from "../../config/schema/schema.ts";
import { type AccessRules, accessRules } from "./access.ts";
import type { CorsRules } from "./cors.ts";
import { type ErrorPages, errorPages } from "./error-page.ts";
import { type RedirectRules, redirectRules } from "./redirect.ts";

export interface RouteActions {
  readonly access: AccessRules | undefined;
  readonly rateLimit: Actions["rateLimit"];
  readonly waitingRoom: Actions["waitingRoom"];
  readonly jwt: Actions["jwt"];
  readonly redirect: RedirectRules | undefined;
  readonly cors: CorsRules | undefined;
  /** Names of secrets by key id. */
  readonly signingKeys: ReadonlyMap<string, string> | undefined;
  /** Lower-case names of request fields that are treated as not sent. */
  readonly removed: readonly string[];
  readonly response: Actions["response"];
  readonly errorPages: ErrorPages | undefined;
}

/** The actions of a route; undefined if it has none. */
export const actionsOf = ({ actions }: Route): RouteActions | undefined => actions && prepared(actions);

const prepared = memoizedFor(
  (actions: Actions): RouteActions => ({
    access: actions.access && accessRules(actions.access),
    rateLimit: actions.rateLimit,
    waitingRoom: actions.waitingRoom,
    jwt: actions.jwt,
    redirect: actions.redirect && redirectRules(actions.redirect),
    cors: actions.cors,
    signingKeys: actions.signed && new Map(Object.entries(actions.signed.keys)),
    removed: (actions.request?.remove ?? []).map((name) => name.toLowerCase()),
    response: actions.response,
    errorPages: actions.errorPages && errorPages(actions.errorPages),
  }),
);
