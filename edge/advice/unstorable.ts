// Advice for responses that no advised setting would cache: those with a token in a header, HTML without a doctype,
// which `pageSeconds` skips as a fragment, and live segments that are never fresh. Only the owner knows whether visitors
// need the token, the HTML is a whole page, or the stream is public. So this advice names the way out, and promises no gain.

import type { AdviceStep } from "../../config/runtime/explain/advice-schema.ts";
import { explainCause } from "../../config/runtime/explain/causes.ts";
import { contradictionsOfSameForAll } from "../../config/schema/validate-routes.ts";
import { checkOf } from "./checks.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { isRendered, tokenHeaderIn } from "./miss.ts";
import { type DraftAdvice, headerName, mayBeLive, PAGE_LIFETIME, partOf } from "./remedies.ts";
import { withRemedies } from "./remedy-search.ts";

/** The advice for those of one route's misses that have a token in a header, lack a doctype, or are live. */
export function unstorableAdvice(misses: readonly RoutedMiss[], evidence: Evidence): DraftAdvice[] {
  const byHeader = Map.groupBy(misses, (one) => {
    const forecast = forecastOf(one);
    return forecast.kind === "miss" && forecast.cause === "header-token" ? tokenHeaderIn(one.miss) : undefined;
  });
  const ofTokens = [...byHeader].flatMap(([name, alike]) =>
    name === undefined ? [] : checkOf(alike, tokenTexts(name)),
  );
  const fragments = misses.filter((one) => lacksDoctype(one, evidence));
  const live = misses.filter((one) => partOf(one) === "segment" && mayBeLive(one) && isNeverFreshFile(one));
  const ofLive = checkOf(live, LIVE).map((one) => ({ ...one, steps: [...one.steps, ...sameForAllSteps(live)] }));
  return [...ofTokens, ...checkOf(fragments, explainCause("fragment")), ...ofLive];
}

const LIVE = {
  text: "the segments of a live stream are never fresh, so the origin sends them to each viewer",
  advice: "If anybody may watch, let the origin add Meridian-CDN-Cache-Control: max-age=1 to them.",
};

const SAME_FOR_ALL: AdviceStep = {
  text: "Or, only if anybody may have these files, give their paths a route with sameForAll: true. The origin then confirms the cached file for each request, instead of sending it. But it no longer sees who asks, so a banned visitor gets the file, and a member the guests' one.",
  lines: [],
};

/** Whether a file is not shared because it is never fresh, and `sameForAll` would share it after a revalidation. */
function isNeverFreshFile(one: RoutedMiss): boolean {
  const [now, then] = [one.route, { ...one.route, sameForAll: true }].map((route) => forecastOf({ ...one, route }));
  const wouldShare =
    now?.kind === "miss" && now.cause === "no-freshness" && then?.kind === "miss" && then.cause === "stale";
  return wouldShare && !isRendered(one.miss) && one.unshared === undefined;
}

/** The step that offers `sameForAll` in place of a header or an unchecked TTL, if it would help all of these misses. */
export function sameForAllSteps(misses: readonly RoutedMiss[]): AdviceStep[] {
  const isOpen = ({ route }: RoutedMiss): boolean =>
    route.sameForAll === undefined && contradictionsOfSameForAll(route).length === 0;
  return misses.every((one) => isOpen(one) && isNeverFreshFile(one)) ? [SAME_FOR_ALL] : [];
}

/** What a token in the response header `name` means, and the way out. */
export const tokenTexts = (name: string): { readonly text: string; readonly advice: string } => ({
  text: `the header ${headerName(name)} seems to hand out a session, so no TTL caches the response`,
  advice: `If no visitor needs that header, add ${JSON.stringify(headerName(name))} to the route's actions.response.remove.`,
});

/** Whether a miss is a fragment that `pageSeconds` would cache if it were a whole page. */
function lacksDoctype(one: RoutedMiss, evidence: Evidence): boolean {
  if (!one.isFragment) return false;
  const page = { ...one, isFragment: false };
  return forecastOf(page).kind === "hit" || withRemedies(page, evidence)?.remedies.includes(PAGE_LIFETIME) === true;
}
