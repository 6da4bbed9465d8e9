// Compares what keeps requests out of two routes: their closing actions, and their residency.

import { memoizedFor } from "../runtime/memoized.ts";
import type { Actions } from "./action-schema.ts";
import type { Route } from "./schema.ts";
import { layersOf } from "./site-actions.ts";

/** The guards that deny access. The other two, rate limits and waiting rooms, only delay visitors. */
export const CLOSING = ["access", "password", "signed", "jwt"] as const;

export type ClosingAction = (typeof CLOSING)[number];

/**
 * An action as JSON. The text is cached, because an access rule may have thousands of networks and is compared with
 * every route's.
 */
const textOf = memoizedFor((rule: object): string => JSON.stringify(rule));

/** Whether two actions are equal, or both absent. */
export const isSameRule = (one: object | undefined, other: object | undefined): boolean =>
  (one && textOf(one)) === (other && textOf(other));

/** A route's actions that deny access, including site-wide ones. The map's key is an action's name plus its JSON. */
const closingActionsOf = memoizedFor((route: Route): ReadonlyMap<string, ClosingAction> => {
  const closingIn = (actions: Actions) =>
    CLOSING.flatMap((name) => (actions[name] ? [[name + textOf(actions[name]), name] as const] : []));
  return new Map(Object.values(layersOf(route)).flatMap(closingIn));
});

const demandsCredentials = memoizedFor((route: Route): boolean =>
  Object.values(layersOf(route)).some(({ jwt, signed, password }) => jwt || signed || (password && !password.hosts)),
);

/**
 * The protections that a request loses if the route `to` handles it instead of `from`. Replacing one credential check
 * by another, such as `password` by `jwt`, is no loss.
 */
export function lostProtections(from: Route, to: Route): (ClosingAction | "residency")[] {
  const lost = new Set<ClosingAction>();
  for (const [text, name] of closingActionsOf(from)) {
    const isReplaced = name !== "access" && demandsCredentials(to);
    if (!isReplaced && !closingActionsOf(to).has(text)) lost.add(name);
  }
  return leavesResidency(from, to) ? [...lost, "residency"] : [...lost];
}

/** Whether `to` may use a region that the residency of `from` excludes. */
export const leavesResidency = ({ residency }: Route, to: Route): boolean =>
  residency !== undefined && !to.residency?.every((region) => residency.includes(region));
