// Finds routes with `when` that take requests from a later route, and lack its guard, bypass or redirect. Such a rule
// holds for some clients and not for others, so a test with curl does not show the hole. A route can also be meant as an
// exception to a wider one. It then has an action of the same name, or switches that off, and gets no warning.
//
// For example, the route `german` matches every path for visitors in Germany. The later route `admin` guards /admin/*
// with `jwt`. A German request for /admin/users takes the first route, and so needs no token.

import { memoizedFor } from "../../runtime/memoized.ts";
import { normalizePart } from "../../runtime/url/normal-url.ts";
import type { Actions } from "../action-schema.ts";
import { allCovered, methodsCovered, patternCovers } from "../covering.ts";
import { GUARDING } from "../protection.ts";
import type { Report } from "../rules.ts";
import type { Config, Route } from "../schema.ts";
import { layersOf, type RedirectList, redirectListsOf } from "../site-actions.ts";
import { inline } from "../written-route.ts";
import { whyUncached } from "./overridden.ts";

/** Reports each such route once, at its condition. */
export function checkHiddenRules({ routes }: Config, report: Report): void {
  for (const [position, route] of routes.entries()) {
    if (route.match.when === undefined) continue;
    const hidden = routes.flatMap((later, index) => {
      // Two conditions may exclude each other. But a browser can meet any other one.
      const mayMeetBoth = later.match.when === undefined || (matchesByAccept(route) && !matchesByAccept(later));
      const rules = index > position && mayMeetBoth ? missingRules(route, later) : [];
      return rules.length > 0 && takesRequestsFrom(route, later, routes.slice(0, index)) ? [{ later, rules }] : [];
    });
    const [first] = hidden;
    if (first === undefined) continue;
    const skippedRules = hidden.map(
      ({ later, rules }) => `the ${rules.join(" and ")} of the later route ${later.name}`,
    );
    const detail = `requests that meet this condition avoid ${skippedRules.join(", and ")}`;
    report(`${detail}; ${remedyFor(route, first.later, first.rules)}`, "routes", position, "match", "when");
  }
}

function remedyFor(route: Route, later: Route, rules: readonly string[]): string {
  const isAdvisedPageRoute = matchesByAccept(route) && route.ttl.pageSeconds !== undefined;
  if (isAdvisedPageRoute)
    return "remove this route, and move its ttl.pageSeconds to the route that curl gets for these pages";
  const actions = rules.filter((rule) => rule !== "bypass" && rule !== "residency");
  const remedy = !isWithin(route, later)
    ? `put the route ${later.name} first`
    : actions.length < rules.length
      ? "give this route the same settings"
      : "move that to `actions` beside `routes`, which hold for all routes";
  const switchedOff = inline(Object.fromEntries(actions.map((name) => [name, false])));
  return actions.length === 0 ? remedy : `${remedy}; if it is intended, write actions: ${switchedOff} on this route`;
}

/** Whether the only condition is on `Accept`, as in the routes that the advice of release 0.15.0 printed. */
const matchesByAccept = ({ match: { when: { fields: headers = {}, ...others } = {} } }: Route): boolean =>
  Object.keys({ ...headers, ...others })
    .join()
    .toLowerCase() === "accept";

/** The names of the rules that `later` has by itself, and `route` neither has nor switches off. */
function missingRules(route: Route, later: Route): string[] {
  const { actions = {}, residency } = route;
  const laterActions = layersOf(later).route;
  const isException = !matchesByAccept(route) && isWithin(route, later);
  const lacksGuard = (name: keyof Actions): boolean =>
    laterActions[name] !== undefined &&
    !(isException && layersOf(route).route[name] !== undefined) &&
    inline(actions[name]) !== inline(later.actions?.[name]);
  const missingActions = [
    ...GUARDING.filter(lacksGuard),
    ...(lacksRedirect(route, laterActions) ? (["redirect"] as const) : []),
  ];
  // Another origin's pages may be cacheable, like those of a static mirror.
  const hasSamePages = matchesByAccept(route) || (!isException && route.origin === later.origin);
  return [
    ...missingActions.filter((name) => route.actionsFrom?.route[name] !== false),
    ...(later.mode === "bypass" && hasSamePages && whyUncached(route) === undefined ? ["bypass"] : []),
    ...(later.residency && !residency?.every((region) => later.residency?.includes(region)) ? ["residency"] : []),
  ];
}

function lacksRedirect(route: Route, { redirect: laterRedirect }: Actions): boolean {
  if (laterRedirect === undefined) return false;
  const { https, hosts } = route.actions?.redirect ?? {};
  const lists = redirectListsOf(route).map(redirectedPaths);
  const isRedirected = (from: string): boolean => lists.some((paths) => paths.has(from));
  const matchedPaths = pathsOf(route);
  return [
    laterRedirect.https && !https,
    laterRedirect.hosts?.from.some((host) => allCovered(route.match.hosts, [host]) && !hosts?.from.includes(host)),
    laterRedirect.paths?.some(
      ({ from }) => !isRedirected(from) && matchedPaths.some((path) => overlap(path, normalizePart(from))),
    ),
  ].includes(true);
}

const redirectedPaths = memoizedFor((list: RedirectList): ReadonlySet<string> => new Set(list.map(({ from }) => from)));

const pathsOf = ({ match }: Route): string[] => match.paths?.map(normalizePart) ?? ["/*"];

/** Whether `wide` matches every request of `narrow`, apart from conditions. */
const isWithin = (narrow: Route, wide: Route): boolean =>
  wide.match.when === undefined &&
  allCovered(wide.match.hosts, narrow.match.hosts) &&
  allCovered(pathsOf(wide), pathsOf(narrow)) &&
  methodsCovered(wide.match.methods, narrow.match.methods);

/** Whether some text matches both patterns. A beginning and an ending always have one. */
const overlap = (one: string, other: string): boolean =>
  patternCovers(one, other) ||
  patternCovers(other, one) ||
  /^\*.*\*$/.test(one + other) ||
  /^\*.*\*$/.test(other + one);

const coversAHostOf = (wide: Route, { match: { hosts } }: Route): boolean =>
  hosts?.some((host) => allCovered(wide.match.hosts, [host])) ?? true;

/** Whether `route` matches a request that would otherwise get past all routes `before`, to `later`. */
function takesRequestsFrom(route: Route, later: Route, before: readonly Route[]): boolean {
  const [one, other] = [route.match, later.match];
  const sharesHost = coversAHostOf(route, later) || coversAHostOf(later, route);
  const sharesMethod = [...(one.methods ?? ["GET"]), ...(other.methods ?? [])].some((method) =>
    [one, other].every(({ methods }) => methodsCovered(methods, [method])),
  );
  const pathsOfEarlierRoutes = before
    .filter(
      ({ match: { when, hosts, methods } }) =>
        when === undefined &&
        [one, other].some((match) => allCovered(hosts, match.hosts)) &&
        [one, other].some((match) => methodsCovered(methods, match.methods)),
    )
    .flatMap(pathsOf);
  const [ownPaths = [], laterPaths = []] = [route, later].map((each) =>
    pathsOf(each).filter((path) => !allCovered(pathsOfEarlierRoutes, [path])),
  );
  return (
    sharesHost && sharesMethod && ownPaths.some((path) => laterPaths.some((laterPath) => overlap(path, laterPath)))
  );
}
