// Keeps advice from sharing private responses. Before advice lets a route share more, it adds an *exception*: an
// earlier route that keeps the present settings for the private paths (private-paths.ts). Pages that were seen to be
// unsafe for `ttl.pageSeconds` are excepted too. Carts, accounts and forms with tokens need no exception from that TTL,
// which skips them anyway.
// Invariant: advice, followed as printed, shares nothing more at a private path. If it needs too many exceptions to
// print, it is dropped.

import type { Advice, AdviceStep } from "../../config/runtime/explain/advice-schema.ts";
import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasUnsharedName } from "../http/unshared-paths.ts";
import { withCookieBypass } from "./changing-cookies.ts";
import { type Evidence, routeOf } from "./evidence.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isHtml } from "./miss.ts";
import { coveringMask, fitsScreen, isWithin, matcherOf, shortened } from "./patterns.ts";
import { type PrivatePath, privatePathsOf } from "./private-paths.ts";
import { additionSteps, takeName } from "./route-steps.ts";

/** What a piece of advice does to a route. */
export interface RouteChange {
  readonly route: Route;
  /** The advised route: an edited version of the existing route, or a new route before it. */
  readonly target: Route;
  /** The misses that the advice should turn into hits. */
  readonly misses: readonly RoutedMiss[];
}

/**
 * The settings that can make more visitors share a response. Others, such as `bypassCookies`, only keep visitors apart.
 */
const SHARING_SETTINGS = ["ttl", "sameForAll", "unknownCookies", "ignoreCookies", "forward"] as const;

function sharingSettingsOf({ route, target }: RouteChange): string[] {
  const changed = SHARING_SETTINGS.filter((name) => JSON.stringify(route[name]) !== JSON.stringify(target[name]));
  return route.key.query === target.key.query ? changed : [...changed, "key"];
}

/**
 * Returns instructions to add a route that keeps the present settings for private paths. Empty if none is needed;
 * undefined if the advice must be dropped. `ofRoute`: all misses of the route. `names`: the route names in use.
 */
export function exceptionSteps(
  change: RouteChange,
  ofRoute: readonly RoutedMiss[],
  evidence: Evidence,
  names: Set<string>,
): AdviceStep[] | undefined {
  // Only a change that lets more visitors share a response needs an exception.
  const { route, target, misses } = change;
  const settings = sharingSettingsOf(change);
  if (settings.length === 0) return [];

  // Find the private paths that the change would reach, and the pages that are unsafe for a new `pageSeconds`.
  const isForPages = target.ttl.pageSeconds !== undefined && route.ttl.pageSeconds === undefined;
  const wanted = misses.map(({ path }) => path);
  const needsException = ({ url, path, kind }: PrivatePath): boolean => {
    if (routeOf(evidence.routes, url, { route: route.name }) !== route) return false;
    if (target.match.paths !== undefined && !matcherOf(target.match.paths)(path)) return false;
    if (isForPages && settings.length === 1 && hasUnsharedName(path)) return false;
    // Permanent redirects, as for a missing slash, are common. Exempt them only from a new route and from `sameForAll`.
    if (kind === "moved") return target.name !== route.name || settings.includes("sameForAll");
    // A path that only logged-in users have requested needs no exception if the advice targets it. That advice also
    // changes the origin, which then decides what is shared.
    return kind !== "members" || !wanted.includes(path);
  };
  // Skip paths with a `*`, which a route would read as a pattern.
  const found = privatePathsOf(evidence).filter((one) => needsException(one) && !one.path.includes("*"));
  const pages = isForPages ? unsafePages(route, ofRoute, evidence) : [];

  // Turn those paths into patterns. If the list is too long to print, keep only the paths that must be excepted.
  const listOf = (some: readonly PrivatePath[], spared: readonly string[]): string[] =>
    shortened([...new Set([...pages, ...some.map(({ path }) => path)].map(coveringMask))], spared, route);
  // Changes to `pageSeconds` or `key` cache no refusal or redirect. So paths that only ever returned those need not be
  // exempted.
  const storesNoRefusal = settings.every((name) => name === "key" || (name === "ttl" && isForPages));
  const isNeeded = ({ hasContent }: PrivatePath): boolean => hasContent || !storesNoRefusal;
  // Keep the exception's patterns off public paths, or they would hide a route that other advice adds for those paths.
  const publicPaths = ofRoute.flatMap(({ path, unshared }) => (unshared === undefined ? path : []));
  const listed = found.filter((one) => isNeeded(one) || !wanted.some(matcherOf([coveringMask(one.path)])));
  const all = listOf(listed, [...wanted, ...publicPaths]);
  const paths = fitsScreen(all) ? all : listOf(found.filter(isNeeded), wanted);

  // Add the exception as a route. Drop the advice if the list is still too long, or covers all paths that it should
  // help.
  if (paths.length === 0) return [];
  if (!fitsScreen(paths) || wanted.every(matcherOf(paths))) return undefined;
  const name = takeName(isForPages ? "uncached" : "unchanged", names);
  // The advice to set `bypassCookies` (changing-cookies.ts) changes only the existing route. The exception needs those
  // cookies too.
  const present = withCookieBypass(route, ofRoute, evidence);
  return routeAddition(route, { ...present, name, match: { ...route.match, paths, methods: ["GET"] } }, true);
}

interface Addition {
  readonly route: Route;
  readonly name: string;
  readonly paths: readonly string[];
  readonly isException: boolean;
}

/** Maps an instruction in advice to the route that it adds. A property on `AdviceStep` would reach API clients. */
const additionOf = new WeakMap<AdviceStep, Addition>();

/** The steps that insert `added` before `route`. Records the addition for `withoutRepeatedExceptions`. */
export function routeAddition(route: Route, added: Route, isException = false): AdviceStep[] | undefined {
  const steps = additionSteps(route, added);
  const addition = { route, name: added.name, paths: added.match.paths ?? [], isException };
  for (const step of steps ?? []) additionOf.set(step, addition);
  return steps;
}

/**
 * Edits the list of advice so that it adds no unreachable route, which would be invalid. A route for private paths (an
 * *exception*) is printed only once. Advice is dropped if an earlier exception covers all paths of its new route.
 */
export function withoutRepeatedExceptions(all: readonly Advice[]): Advice[] {
  const printed: Addition[] = [];
  const hiding = (own: Addition): Addition | undefined =>
    printed.find(({ route, paths }) => route === own.route && own.paths.every(matcherOf(paths)));
  const isHidden = (step: AdviceStep): boolean => {
    const own = additionOf.get(step);
    return own !== undefined && !own.isException && hiding(own)?.isException === true;
  };
  const once = (step: AdviceStep): AdviceStep[] => {
    const own = additionOf.get(step);
    if (own === undefined) return [step];
    const first = hiding(own);
    if (first === undefined) printed.push(own);
    if (first === undefined || first === own || !own.isException) return [step];
    return step.lines.length === 0 ? [] : [{ text: `First add the route ${first.name}, as advised above.`, lines: [] }];
  };
  return all.flatMap((advice) => (advice.steps.some(isHidden) ? [] : { ...advice, steps: advice.steps.flatMap(once) }));
}

/** The patterns of pages that visitors write to, or that may belong to one visitor. */
function unsafePages(route: Route, ofRoute: readonly RoutedMiss[], { routes, hazards }: Evidence): string[] {
  const written = hazards
    .filter(({ kind, url }) => ["write", "create", "editor"].includes(kind) && routeOf(routes, url) === route)
    .flatMap(({ kind, url }) => {
      const { path } = partsOfUrl(url);
      const hasItems = kind !== "editor" && !/\/$|\.php$/.test(path) && isWithin(`${path}/*`, route);
      return path.includes("*") ? [] : hasItems ? [path, `${path}/*`] : [path];
    });
  const isWritten = matcherOf(written);
  const seen = ofRoute
    .filter(({ miss, unshared }) => isHtml(miss) && unshared !== undefined && unshared !== "token")
    .flatMap(({ path }) => (isWritten(path) || path.includes("*") ? [] : path));
  return [...written, ...seen].filter((path) => !hasUnsharedName(coveringMask(path)));
}
