// Advises `sameForAll` for a route with many first requests for files. Without it, the origin sends each new file
// twice: for the scout and for the fill. Traffic cannot prove that the origin sends everybody the same file. So the
// advice states that condition, and prints its lines commented out. It rests only on real traffic, never on a tool's
// probes.

import { isOfKind } from "../../config/runtime/explain/causes.ts";
import { MiB } from "../../config/runtime/units.ts";
import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import { contradictionsOfSameForAll } from "../../config/schema/validate-routes.ts";
import { namesFile } from "../request/static-files.ts";
import { anyOf } from "../route/match-route.ts";
import { type Evidence, routeOf } from "./evidence.ts";
import { exceptionSteps } from "./exceptions.ts";
import { forecastOf, type RoutedMiss, requestsOf } from "./forecast.ts";
import { hasCredential } from "./hazards.ts";
import { matcherOf, patternsFor, printable } from "./patterns.ts";
import { privatePathsOf } from "./private-paths.ts";
import type { DraftAdvice } from "./remedies.ts";
import { additionSteps, asComments, changeSteps, nameFor, takeName } from "./route-steps.ts";

/**
 * When to advise `sameForAll`. Requests for files not yet cached must make up `share` of all requests, and reach
 * `requests` or `bytes`. One page view stays below both.
 */
const COSTLY = { share: 0.2, requests: 60, bytes: 16 * MiB };
const CONDITION =
  "Only if the origin sends these files to everybody alike, whatever their login, uncomment the lines below.";

/** The advice to set `sameForAll`, if any. `ofRoute`: all misses of one route. `names`: the route names in use. */
export function firstRequestsAdvice(
  ofRoute: readonly RoutedMiss[],
  evidence: Evidence,
  names: Set<string>,
): DraftAdvice[] {
  const firsts = ofRoute.filter(isFirstForFile);
  const route = firsts[0]?.route;
  if (route === undefined || !costsMuch(firsts, evidence)) return [];
  if (route.sameForAll !== undefined || contradictionsOfSameForAll(route).length > 0) return [];
  const hitPages = evidence.hitUrls.filter((url) => !namesFile(url) && routeOf(evidence.routes, url) === route);
  const others = [
    ...ofRoute.filter((one) => !isForEverybody(one, evidence)).map(({ path }) => path),
    // Keep patterns off the folder of a private file, which may hold others that nobody has requested yet. A permanent
    // redirect is no sign of that.
    ...privatePathsOf(evidence).flatMap(({ url, path, kind }) =>
      kind !== "moved" && routeOf(evidence.routes, url, { route: route.name }) === route ? path : [],
    ),
    ...hitPages.map((url) => partsOfUrl(url).path),
  ];
  const wanted = [...new Set(firsts.map(({ path }) => path))].filter((path) => !others.includes(path));
  const paths = others.length === 0 ? undefined : printable(patternsFor(wanted, others, route));
  const isCovered = matcherOf(paths ?? ["/*"]);
  const misses = firsts.filter(({ path }) => isCovered(path));
  const [first, ...rest] = misses;
  if (first === undefined || !costsMuch(misses, evidence)) return [];
  const changed = { ...route, sameForAll: true };
  const added = paths && { ...changed, name: takeName(nameFor(paths), names), match: { ...route.match, paths } };
  const target = added ?? changed;
  const exceptions = exceptionSteps({ route, target, misses }, ofRoute, evidence, names);
  const steps = added ? additionSteps(route, added) : changeSteps(route, changed);
  if (exceptions === undefined || steps === undefined) return [];
  return [
    {
      kind: "setting",
      misses: [first, ...rest],
      // A new query string is a first request too. `sameForAll` still caches each one separately.
      causes: [...new Set(misses.map(({ miss }) => (miss.cause === "query" ? "new" : miss.cause)))],
      requests: requestsOf(misses) / 2,
      isUpperBound: true,
      finding: "the origin sends each new file twice, for its first visitor and for the cache.",
      steps: [...exceptions, { text: CONDITION, lines: [] }, ...asComments(steps)],
      price:
        "If that is wrong, a member may get the guests' response. Nobody gets a member's. The route's cache starts empty.",
    },
  ];
}

const sumOf = (misses: readonly RoutedMiss[], amountOf: (one: RoutedMiss) => number): number =>
  misses.reduce((sum, one) => sum + amountOf(one), 0);

/**
 * Whether a miss is for a file that all visitors seem to get alike. A comparison rules that out only if its cookie has
 * changed a response, or if it had a credential (results for credentials are not recorded).
 */
function isForEverybody(one: RoutedMiss, { traffic }: Evidence): boolean {
  const { cause, cookies, withheld } = one.miss;
  if (cause !== "compared") return isSharedFile(one);
  const hasDiffered = cookies.some(anyOf(traffic?.changingCookies.map(({ name }) => name) ?? []));
  return !hasDiffered && !hasCredential(withheld) && isSharedFile({ ...one, hasUnclearedTraits: false });
}

const isSharedFile = (one: RoutedMiss): boolean =>
  namesFile(one.miss.url) &&
  one.unshared === undefined &&
  forecastOf({ ...one, miss: one.miss.cause === "stale" ? { ...one.miss, cause: "new" } : one.miss }).kind === "hit";

/**
 * Whether a miss is a first request for a public file. Cross-origin requests are excluded, because they need a scout
 * anyway. So are paths with `*`, which a route would read as a pattern.
 */
const isFirstForFile = (one: RoutedMiss): boolean =>
  isOfKind(one.miss.cause, "first-visit") &&
  !one.miss.withheld.includes("origin") &&
  !one.path.includes("*") &&
  isSharedFile(one);

function costsMuch(firsts: readonly RoutedMiss[], evidence: Evidence): boolean {
  const requests = requestsOf(firsts);
  if (evidence.traffic === undefined || requests < COSTLY.share * evidence.requests) return false;
  // Nothing can be saved if each file was requested only once.
  const isRepeated = [...Map.groupBy(firsts, ({ miss }) => miss.url)].some(
    ([url, same]) => sumOf(same, ({ counted }) => counted) > 1 || evidence.hitUrls.includes(url),
  );
  const bytes = sumOf(firsts, (one) => one.requests * (Number(one.miss.fields["content-length"]) || 0));
  return isRepeated && (requests >= COSTLY.requests || bytes >= COSTLY.bytes);
}
