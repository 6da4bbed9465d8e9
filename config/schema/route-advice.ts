// Words the advice for a route whose requests avoid a later route's rules, for errors (open-guards.ts) and warnings
// (warnings/hidden-rules.ts). There are two ways out: apply the rules to those requests, or mark the route as an
// exception. Invariant: neither way opens a closed page, or closes a page outside the later route.

import { memoizedFor } from "../runtime/memoized.ts";
import type { Actions } from "./action-schema.ts";
import { CLOSING, type ClosingAction, isSameRule } from "./closing-actions.ts";
import { allCovered } from "./covering.ts";
import { hiddenByMove, lostByMove, named } from "./route-order.ts";
import { isWithin, pathsOf, sharesRequests } from "./route-overlap.ts";
import type { Route } from "./schema.ts";
import { layersOf } from "./site-actions.ts";
import { inline } from "./written-route.ts";

type Routes = readonly Route[];

export type Rule = keyof Actions | "bypass" | "residency";

/** A route (`later`) that loses requests to an earlier route, and the `rules` that those requests skip. */
export interface Hidden {
  readonly later: Route;
  readonly rules: readonly Rule[];
}

export const ownActionsOf = memoizedFor((route: Route): Actions => layersOf(route).route);

/** Whether `later` has its own action `name`, and `route` lacks it or has a different one. */
export const lacksGuard = (route: Route, later: Route, name: keyof Actions): boolean =>
  ownActionsOf(later)[name] !== undefined && !isSameRule(route.actions?.[name], later.actions?.[name]);

/** The guards that a route adds to the site's. */
export const ownGuardsOf = memoizedFor((route: Route): readonly ClosingAction[] => {
  const { site, route: own } = layersOf(route);
  return CLOSING.filter((name) => own[name] && !isSameRule(own[name], site[name]));
});

/**
 * Whether the route's author has decided about this guard, with a rule or with `false`. One kind of credentials may
 * replace another. A password for only some hosts replaces no other kind, because the other hosts stay open.
 */
export function decides({ actions, actionsFrom }: Route, name: ClosingAction): boolean {
  const own = actionsFrom?.route ?? actions ?? {};
  if (own[name] !== undefined) return true;
  const demandsCredentials = own.signed || own.jwt || (own.password && !own.password.hosts);
  return name !== "access" && Boolean(demandsCredentials);
}

const CHANGED_REQUESTS = "which requests would change their route";

export const described = ({ later, rules }: Hidden): string =>
  `the ${rules.join(" and ")} of the later route ${later.name}`;

const isAction = (rule: Rule): rule is keyof Actions => rule !== "bypass" && rule !== "residency";

/**
 * The clause that completes the advice to move `route` before the `passed` routes, if it would cache some of their
 * bypassed requests. That does not forbid the move, because the shared paths may not exist, as with `/paid/autosaves`.
 */
function bypassToKeep(route: Route, passed: Routes): string {
  const bypassing = passed.filter((other) => other.mode === "bypass" && sharesRequests(route, other));
  if (route.mode === "bypass" || bypassing.length === 0) return "";
  return `, and give it mode: "bypass" if any of its pages need the bypass of ${named(bypassing)}`;
}

/**
 * Returns advice on making the `rules` of `later` apply to the requests that `route` takes from it. **Decided: unless
 * `later` covers `route`, neither is told to copy the other's guard.** A folder's password would close the whole site
 * to testers, and the testers' password would close the folder to everybody else.
 */
export function remedyFor(route: Route, { later, rules }: Hidden, routes: Routes): string {
  const [position, actions] = [routes.indexOf(route), rules.filter(isAction)];
  if (!isWithin(route, later)) {
    const passed = routes.slice(position, routes.indexOf(later)).filter((other) => !isWithin(other, later));
    const lost = lostByMove(later, passed);
    // A route that the move would hide makes the configuration invalid.
    const hidden = hiddenByMove(later, routes.slice(position, routes.indexOf(later)));
    const order = hidden.length === 0 ? "" : ` and stay behind ${named(hidden)}`;
    const check = lost === "" ? CHANGED_REQUESTS : `whether its requests need ${lost}`;
    const needsCheck = changesMoreThanGuards(route, later) || passed.some((other) => isExceptionTo(other, later));
    const move =
      lost === "" && order === "" && !needsCheck
        ? `put the route ${later.name} ${position === 0 ? "first" : "directly before this one"}`
        : `the route ${later.name} must come before this one${order}, but first check ${check}`;
    return move + bypassToKeep(later, passed);
  }
  if (actions.length === rules.length && suitsSite(later, actions, routes))
    return "move that to `actions` beside `routes`, which hold for all routes";
  return actions.some((name) => layersOf(route).route[name] !== undefined)
    ? "give both routes the same settings, as strict as each has them"
    : "give this route the same settings";
}

/** Whether `route` is meant to keep some requests from a guard of `later`. A move of `later` would close those pages. */
const isExceptionTo = (route: Route, later: Route): boolean =>
  ownGuardsOf(later).some((name) => decides(route, name)) && sharesRequests(route, later);

/**
 * Whether moving `later` first would do more than guard the requests of `route`: it may serve other files, or take a
 * whole path such as a login page.
 */
function changesMoreThanGuards(route: Route, later: Route): boolean {
  if (route.match.when !== undefined) return false;
  const servesOtherFiles = later.origin !== route.origin || ownActionsOf(later).rewrite !== undefined;
  return servesOtherFiles || pathsOf(route).some((path) => allCovered(pathsOf(later), [path]));
}

/**
 * Whether these actions of `source` can become the site's. The guard of a folder or a host must not close the whole
 * site. A route with another guard would demand both, or make the file invalid (validate-actions.ts).
 */
function suitsSite(source: Route, actions: readonly (keyof Actions)[], routes: Routes): boolean {
  const isNewToSite = actions.every((name) => routes.every((one) => layersOf(one).site[name] === undefined));
  const hasOtherGuard = (other: Route): boolean => ownGuardsOf(other).some((name) => lacksGuard(source, other, name));
  const clashes = CLOSING.some((name) => actions.includes(name)) && routes.some(hasOtherGuard);
  return isNewToSite && !clashes && routes.every((one) => isWithin(one, source));
}

/**
 * Returns the end of a message, which says how to mark `route` as an exception from these `rules`. `false` would switch
 * off the site's guard too, so the route repeats that one instead. Empty if `route` has its own version of an action.
 */
export function exceptionFor(route: Route, rules: readonly Rule[]): string {
  const { site, route: own } = layersOf(route);
  const actions = rules.filter(isAction);
  const toRepeat = actions.filter((name) => CLOSING.some((guard) => guard === name) && site[name] && !own[name]);
  const toSwitchOff = actions.filter((name) => !toRepeat.includes(name));
  if (actions.length === 0 || toSwitchOff.some((name) => route.actions?.[name] !== undefined)) return "";
  const switches = inline(Object.fromEntries(toSwitchOff.map((name) => [name, false])));
  const steps: string[] = [];
  if (toSwitchOff.length > 0) steps.push(`write actions: ${switches} on this route`);
  if (toRepeat.length > 0) steps.push(`copy the site's ${toRepeat.join(" and ")} into this route's actions`);
  return `; if it is intended, ${steps.join(", and ")}`;
}
