// Advises `bypassCookies` for a cookie that was seen to change a page. If `plan=free` and two other values get the
// shared page, the name is cleared, and a rare `plan=pro` may get that page too. Comparisons miss such cases, so one
// observed difference is enough. This advice costs hits, but prevents wrong pages, so it comes first.

import type { Advice } from "../../config/runtime/explain/advice-schema.ts";
import type { Route } from "../../config/schema/schema.ts";
import { anyOf } from "../route/match-route.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { theCookies, unknownCookiesOf } from "./remedies.ts";
import { changeSteps } from "./route-steps.ts";

/** The causes of a miss which suggest that the visitor's page differed from the shared page. */
const DIFFERENCES = ["compared", "cookie", "private", "no-store"];

const PRICE =
  "Such visitors get no hits. A currency belongs in key.cookies instead, and a cookie that the origin never reads in ignoreCookies.";
/**
 * A caveat for advice from real traffic, which reveals a nonce only if it is in a header. `doctor` fetches a page
 * twice, so it also finds one in the body, and it sees whether the cached page is outdated.
 */
const RUN_THE_DOCTOR =
  "A page that is outdated, or has a nonce or a timestamp, differs for every cookie: `npx meridian doctor --url PATH` can tell more.";

const having = (misses: readonly RoutedMiss[], names: readonly string[]): RoutedMiss[] =>
  misses.filter(({ miss }) => DIFFERENCES.includes(miss.cause) && miss.cookies.some(anyOf(names)));

/** The cookies that change a route's pages, but do not yet make requests bypass the cache. */
function changingNames(route: Route, misses: readonly RoutedMiss[], { traffic }: Evidence): string[] {
  if (route.mode !== "cache" || route.sameForAll || (route.unknownCookies ?? "compare") !== "compare") return [];
  const isDueToNonce = (name: string): boolean =>
    having(misses, [name]).length > 0 && having(misses, [name]).every(({ miss }) => miss.isUnsteady);
  const suspects =
    traffic?.changingCookies.flatMap((cookie) => (cookie.route === route.name ? cookie.name : [])) ??
    unknownCookiesOf(
      misses.filter((one) => one.hasUnclearedTraits && one.miss.cause === "cookie" && forecastOf(one).kind === "miss"),
    );
  return suspects.filter((name) => !isDueToNonce(name));
}

/**
 * Returns the route, changed so that cookies which alter its pages bypass the cache. `misses` are the route's misses.
 */
export function withCookieBypass(route: Route, misses: readonly RoutedMiss[], evidence: Evidence): Route {
  const names = changingNames(route, misses, evidence);
  if (names.length === 0) return route;
  const listing = { ...route, bypassCookies: [...route.bypassCookies, ...names] };
  return changeSteps(route, listing) === undefined ? { ...route, unknownCookies: "origin" } : listing;
}

/**
 * The advice to let cookies that change a route's pages bypass the cache, given its `misses`; undefined if no cookie
 * needs it.
 */
export function changingCookiesAdvice(
  route: Route,
  misses: readonly RoutedMiss[],
  evidence: Evidence,
): Advice | undefined {
  const names = changingNames(route, misses, evidence);
  if (names.length === 0) return undefined;
  const steps = changeSteps(route, withCookieBypass(route, misses, evidence));
  const seen = [...new Set(having(misses, names).map(({ path }) => path))];
  // The misses that showed the difference may have been forgotten by now. Then name the route's paths.
  const paths = seen.length > 0 ? seen : (route.match.paths ?? ["/*"]);
  return {
    kind: "setting",
    preventsWrongPages: true,
    route: route.name,
    causes: ["cookie", "compared"],
    paths,
    pathCount: paths.length,
    finding: `visitors with ${theCookies(names)} got another response than the shared one, so others may get a wrong page.`,
    steps: steps ?? [],
    share: 0,
    price: evidence.traffic === undefined ? PRICE : `${PRICE} ${RUN_THE_DOCTOR}`,
  };
}
