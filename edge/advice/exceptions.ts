// The check that all advice passes before it lets a route share more. It takes the private paths (private-paths.ts) out
// of the change, by an earlier route with the present settings. It does the same for pages that were seen to be unsafe
// for `ttl.pageSeconds`. Carts, accounts and forms with tokens need no exception from that TTL, which leaves them out.
// Invariant: followed as printed, advice shares nothing more at such a path. If that needs more exceptions than fit a
// screen, it is dropped.

import type { Advice, AdviceStep } from "../../config/runtime/explain/advice.ts";
import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasUnsharedName } from "../http/unshared-paths.ts";
import { withCookieBypass } from "./changing-cookies.ts";
import { type Evidence, routeOf } from "./evidence.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isHtml } from "./miss.ts";
import { coveringMask, fitsScreen, isWithin, matcherOf, shortened } from "./patterns.ts";
import { type PrivatePath, privatePathsOf } from "./private-paths.ts";
import { additionSteps, freeName } from "./route-steps.ts";

/** What a piece of advice does to a route. */
export interface RouteChange {
  readonly route: Route;
  /** The route afterwards, or a new one before it. */
  readonly target: Route;
  /** The misses that the change is for. */
  readonly misses: readonly RoutedMiss[];
}

/** The settings by which more visitors get one response. Others, such as `bypassCookies`, only keep visitors apart. */
const SHARING_SETTINGS = ["ttl", "sameForAll", "unknownCookies", "ignoreCookies", "forward"] as const;

function sharingSettingsOf({ route, target }: RouteChange): string[] {
  const changed = SHARING_SETTINGS.filter((name) => JSON.stringify(route[name]) !== JSON.stringify(target[name]));
  return route.key.query === target.key.query ? changed : [...changed, "key"];
}

/**
 * The step that must precede a change, if it needs one. Undefined if the change cannot be advised. `ofRoute`: all misses
 * of the route. `names`: the route names that are taken.
 */
export function exceptionSteps(
  change: RouteChange,
  ofRoute: readonly RoutedMiss[],
  evidence: Evidence,
  names: Set<string>,
): AdviceStep[] | undefined {
  const { route, target, misses } = change;
  const settings = sharingSettingsOf(change);
  if (settings.length === 0) return [];
  const isForPages = target.ttl.pageSeconds !== undefined && route.ttl.pageSeconds === undefined;
  const wanted = misses.map(({ path }) => path);
  const needsException = ({ url, path, kind }: PrivatePath): boolean => {
    if (routeOf(evidence.routes, url, { route: route.name }) !== route) return false;
    if (target.match.paths !== undefined && !matcherOf(target.match.paths)(path)) return false;
    if (isForPages && settings.length === 1 && hasUnsharedName(path)) return false;
    // Sites have many permanent redirects, as for a slash. They are taken out of a new route, and of `sameForAll`.
    if (kind === "moved") return target.name !== route.name || settings.includes("sameForAll");
    // Advice is for such a path only if its origin changes too, and then the origin decides what is shared.
    return kind !== "members" || !wanted.includes(path);
  };
  // A route would read a `*` in a path as a pattern.
  const found = privatePathsOf(evidence).filter((one) => needsException(one) && !one.path.includes("*"));
  const pages = isForPages ? unsafePages(route, ofRoute, evidence) : [];
  const listOf = (some: readonly PrivatePath[], spared: readonly string[]): string[] =>
    shortened([...new Set([...pages, ...some.map(({ path }) => path)].map(coveringMask))], spared, route);
  // `pageSeconds` and `key` store no refusal or redirect. So paths that have had nothing else must not cost this advice.
  const storesNoRefusal = settings.every((name) => name === "key" || (name === "ttl" && isForPages));
  const isNeeded = ({ hasContent }: PrivatePath): boolean => hasContent || !storesNoRefusal;
  // Other advice may be for any public path, and a pattern here would hide its route.
  const publicPaths = ofRoute.flatMap(({ path, unshared }) => (unshared === undefined ? path : []));
  const listed = found.filter((one) => isNeeded(one) || !wanted.some(matcherOf([coveringMask(one.path)])));
  const all = listOf(listed, [...wanted, ...publicPaths]);
  const paths = fitsScreen(all) ? all : listOf(found.filter(isNeeded), wanted);
  if (paths.length === 0) return [];
  if (!fitsScreen(paths) || wanted.every(matcherOf(paths))) return undefined;
  const name = freeName(isForPages ? "uncached" : "unchanged", names);
  names.add(name);
  // The advice against wrong pages changes only the present route, and these paths need it most.
  const present = withCookieBypass(route, ofRoute, evidence);
  return routeAddition(route, { ...present, name, match: { ...route.match, paths, methods: ["GET"] } }, true);
}

interface Addition {
  readonly route: Route;
  readonly name: string;
  readonly paths: readonly string[];
  readonly isException: boolean;
}

/** The route that a step adds. Steps are sent to clients as they are, so they cannot carry it. */
const additionOf = new WeakMap<AdviceStep, Addition>();

/** The steps that add a route before `route`. It makes a later exception for its paths needless. */
export function routeAddition(route: Route, added: Route, isException = false): AdviceStep[] | undefined {
  const steps = additionSteps(route, added);
  const addition = { route, name: added.name, paths: added.match.paths ?? [], isException };
  for (const step of steps ?? []) additionOf.set(step, addition);
  return steps;
}

/**
 * An unreachable route would be invalid. So this replaces an exception by a reference to an earlier route for its paths.
 * It also leaves out advice whose own route an earlier exception hides. That advice returns for the exception's route.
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
