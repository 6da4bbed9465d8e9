// Advice for two kinds of responses that no advised setting would cache: those with a token in a header, and HTML
// without a doctype, which `pageSeconds` skips as a fragment. Only the owner knows whether visitors need the token, and
// whether the HTML is a whole page. So this advice names the way out, and promises no gain.

import { explainCause } from "../../config/runtime/explain/causes.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { tokenHeaderIn } from "./miss.ts";
import { type DraftAdvice, headerName, PAGE_LIFETIME } from "./remedies.ts";
import { withRemedies } from "./remedy-search.ts";

/** The advice for those of one route's misses that have a token in a header, or lack a doctype. */
export function unstorableAdvice(misses: readonly RoutedMiss[], evidence: Evidence): DraftAdvice[] {
  const byHeader = Map.groupBy(misses, (one) => {
    const forecast = forecastOf(one);
    return forecast.kind === "miss" && forecast.cause === "header-token" ? tokenHeaderIn(one.miss) : undefined;
  });
  const ofTokens = [...byHeader].flatMap(([name, alike]) =>
    name === undefined ? [] : checkOf(alike, tokenTexts(name)),
  );
  const fragments = misses.filter((one) => lacksDoctype(one, evidence));
  return [...ofTokens, ...checkOf(fragments, explainCause("fragment"))];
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

function checkOf(misses: readonly RoutedMiss[], { text, advice = "" }: ReturnType<typeof explainCause>): DraftAdvice[] {
  const [first, ...others] = misses;
  if (first === undefined) return [];
  const requests = misses.reduce((sum, one) => sum + one.requests, 0);
  const steps = [{ text: advice, lines: [] }];
  return [{ kind: "check", misses: [first, ...others], requests, finding: `${text}.`, steps }];
}
