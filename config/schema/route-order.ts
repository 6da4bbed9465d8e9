// What the order of two routes means: which requests both match, and which protection those requests lose if the other
// route takes them. Errors and warnings ask this before they advise a move. Invariant: no advised move admits a visitor
// without credentials who was refused before.

import { memoizedFor, remembered } from "../runtime/memoized.ts";
import { normalizePart } from "../runtime/url/normal-url.ts";
import type { Actions } from "./action-schema.ts";
import { allCovered, methodsCovered, patternCovers } from "./covering.ts";
import type { Route } from "./schema.ts";
import { layersOf } from "./site-actions.ts";

/** The guards that keep strangers from a page. The others only slow them down. */
export const CLOSING = ["access", "password", "signed", "jwt"] as const;

type Guard = (typeof CLOSING)[number];

/** A route's paths in their normal form. */
export const pathsOf = memoizedFor(({ match }: Route): readonly string[] => match.paths?.map(normalizePart) ?? ["/*"]);

/** Whether some text matches both patterns. A beginning and an ending always have one. */
export function overlap(one: string, other: string): boolean {
  if ((one[0] === "*" && other.endsWith("*")) || (other[0] === "*" && one.endsWith("*"))) return true;
  return patternCovers(one, other) || patternCovers(other, one);
}

/** Whether some path matches a pattern of each list. */
export const anyOverlap = (some: readonly string[], others: readonly string[]): boolean =>
  some.some((one) => others.some((other) => overlap(one, other)));

const coversAHostOf = (wide: Route, { match: { hosts } }: Route): boolean =>
  hosts?.some((host) => allCovered(wide.match.hosts, [host])) ?? true;

/** Whether both routes match some host and some method. */
export function sharesHostAndMethod(one: Route, other: Route): boolean {
  const sharesMethod = [...(one.match.methods ?? ["GET"]), ...(other.match.methods ?? [])].some((method) =>
    [one, other].every(({ match }) => methodsCovered(match.methods, [method])),
  );
  return sharesMethod && (coversAHostOf(one, other) || coversAHostOf(other, one));
}

/** A route's results of `sharesRequests`. The warning for each route by endings compares the same pairs again. */
const sharedWith = memoizedFor((_: Route): Map<Route, boolean> => new Map());

/** Whether a request may match both routes. */
export const sharesRequests = (one: Route, other: Route): boolean =>
  remembered(sharedWith(one), other, () => sharesHostAndMethod(one, other) && anyOverlap(pathsOf(one), pathsOf(other)));

/** An access rule may have thousands of networks, and is compared with those of all routes. */
const textOf = memoizedFor((rule: object): string => JSON.stringify(rule));

/** Whether two actions are equal, or both absent. */
export const isSameRule = (one: object | undefined, other: object | undefined): boolean =>
  (one && textOf(one)) === (other && textOf(other));

/** A route's closing guards, its own and the site's, each under a text that only equal guards share. */
const guardsOf = memoizedFor((route: Route): ReadonlyMap<string, Guard> => {
  const guardsIn = (actions: Actions) =>
    CLOSING.flatMap((name) => (actions[name] ? [[name + textOf(actions[name]), name] as const] : []));
  return new Map(Object.values(layersOf(route)).flatMap(guardsIn));
});

const demandsCredentials = memoizedFor((route: Route): boolean =>
  Object.values(layersOf(route)).some(({ jwt, signed, password }) => jwt || signed || (password && !password.hosts)),
);

/** What a request loses if `to` takes it in place of `from`. One kind of credentials may replace another. */
export function lostProtections(from: Route, to: Route): (Guard | "residency")[] {
  const lost = new Set<Guard>();
  for (const [text, name] of guardsOf(from)) {
    const isReplaced = name !== "access" && demandsCredentials(to);
    if (!isReplaced && !guardsOf(to).has(text)) lost.add(name);
  }
  return leavesResidency(from, to) ? [...lost, "residency"] : [...lost];
}

/** Whether `to` may use a region that the residency of `from` excludes. */
export const leavesResidency = ({ residency }: Route, to: Route): boolean =>
  residency !== undefined && !to.residency?.every((region) => residency.includes(region));

/**
 * The end of the advice to put `route` before all `earlier` routes: the protections that it must then take over. Empty
 * if there are none. A guard that `route` switches off is meant to be absent.
 */
export function protectionsToKeep(route: Route, earlier: readonly Route[]): string {
  const needed = earlier.flatMap((other) => {
    const lost = lostProtections(other, route).filter(
      (name) => name === "residency" || route.actionsFrom?.route[name] !== false,
    );
    return lost.length > 0 && sharesRequests(route, other)
      ? `the ${lost.join(" and ")} of the route ${other.name}`
      : [];
  });
  return needed.length === 0 ? "" : `, and add ${needed.join(" and ")} to it`;
}
