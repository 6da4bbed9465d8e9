// Advises `bypassCookies` for a cookie that was seen to change a page. If `plan=free` and two other values get the
// shared page, the name is cleared, and a rare `plan=pro` may get that page too. Comparisons miss such cases, so one
// observed difference is enough. This advice costs hits, but prevents wrong pages, so it comes first.

import type { Advice } from "../../config/runtime/advice.ts";
import type { Route } from "../../config/schema/schema.ts";
import { anyOf } from "../route/match-route.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { theCookies, unknownCookiesOf } from "./remedies.ts";
import { changeSteps } from "./route-steps.ts";

/** The causes of a miss whose visitor got another page, or a private one. */
const DIFFERENCES = ["compared", "cookie", "private", "no-store"];

const PRICE =
  "Such visitors get no hits. A currency belongs in key.cookies instead, and a cookie that the origin never reads in ignoreCookies.";
/** Traffic shows a nonce only by its header. The doctor requests a page twice, and so finds one in the body too. */
const ASK_THE_DOCTOR =
  "A page with a nonce or a timestamp differs for every cookie: `npx meridian doctor --url PATH` can tell more.";

/** The advice for one route; undefined if it is safe already. `misses`: those of the route. */
export function changingCookiesAdvice(
  route: Route,
  misses: readonly RoutedMiss[],
  { traffic }: Evidence,
): Advice | undefined {
  if (route.mode !== "cache" || route.sameForAll || (route.unknownCookies ?? "compare") !== "compare") return undefined;
  const having = (names: readonly string[]): RoutedMiss[] =>
    misses.filter(({ miss }) => DIFFERENCES.includes(miss.cause) && miss.cookies.some(anyOf(names)));
  const isDueToNonce = (name: string): boolean =>
    having([name]).length > 0 && having([name]).every(({ miss }) => miss.isUnsteady);
  const suspects =
    traffic?.changingCookies.flatMap((cookie) => (cookie.route === route.name ? cookie.name : [])) ??
    unknownCookiesOf(
      misses.filter((one) => one.isDoubted && one.miss.cause === "cookie" && forecastOf(one).kind === "miss"),
    );
  const names = suspects.filter((name) => !isDueToNonce(name));
  if (names.length === 0) return undefined;
  const steps =
    changeSteps(route, { ...route, bypassCookies: [...route.bypassCookies, ...names] }) ??
    changeSteps(route, { ...route, unknownCookies: "origin" });
  const seen = [...new Set(having(names).map(({ path }) => path))];
  // A difference is remembered for longer than its miss.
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
    price: traffic === undefined ? PRICE : `${PRICE} ${ASK_THE_DOCTOR}`,
  };
}
