// Whether a deployed route redirects every path that a version's route redirects. The targets do not matter. A site
// may have 20,000 redirects, which all its routes share. So each list is compared with the deployed site's list once,
// and a pair of routes looks only at the rules that remain.

import { memoizedFor } from "../../../config/runtime/memoized.ts";
import { normalizePart } from "../../../config/runtime/url/normal-url.ts";
import { sparedBy } from "../../../config/runtime/url/spared-paths.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { type RedirectList, redirectListsOf } from "../../../config/schema/site-actions.ts";
import { patternsFor } from "./route-pairs.ts";

/** A redirect's pattern and the paths that it exempts, both normalized. */
interface Rule {
  readonly from: string;
  readonly spared: readonly string[];
}

/** Whether `deployed` redirects every path that it serves and that `applied` redirects. */
export function redirectsPathsOf(deployed: Route, applied: Route): boolean {
  const [own, site] = redirectListsOf(deployed);
  const served = (deployed.match.paths ?? ["*"]).map(normalizePart);
  const isServed = ({ from }: Rule): boolean => served.some((pattern) => overlaps(from, pattern));
  // A route's rule replaces the site's for the same pattern, and may spare paths that the site's redirects.
  const weakensSite = rulesIn(own).some(({ from, spared }) => spared.length > 0 && firstRules(site).has(from));
  const inDoubt = weakensSite ? rulesIn : notEnforcedBy(site);
  return redirectListsOf(applied).every((list) =>
    inDoubt(list).every((rule) => !isServed(rule) || isEnforced(rule, [own, site])),
  );
}

const rulesIn = memoizedFor((list: RedirectList): readonly Rule[] =>
  list.map((rule) => ({ from: normalizePart(rule.from), spared: sparedBy(rule) })),
);

/** Indexes a list of redirects by their `from` pattern. Of duplicates, the first wins. */
const firstRules = memoizedFor(
  (list: RedirectList): ReadonlyMap<string, Rule> =>
    new Map(
      rulesIn(list)
        .map((rule) => [rule.from, rule] as const)
        .reverse(),
    ),
);

const notEnforcedBy = memoizedFor((site: RedirectList) =>
  memoizedFor((list: RedirectList): readonly Rule[] =>
    site.length === 0 ? rulesIn(list) : rulesIn(list).filter((rule) => !isEnforced(rule, [site])),
  ),
);

function isEnforced({ from, spared }: Rule, deployed: readonly RedirectList[]): boolean {
  const lists = deployed.map(firstRules);
  const isEnforcedBy = (pattern: string): boolean => {
    const rule = lists.find((rules) => rules.has(pattern))?.get(pattern);
    return rule?.spared.every((one) => !overlaps(from, one) || spared.includes(one)) ?? false;
  };
  return isEnforcedBy(from) || patternsFor(from).some(isEnforcedBy);
}

/** Whether some path matches both a redirect's `from` and a route's pattern. */
function overlaps(from: string, pattern: string): boolean {
  if (pattern.startsWith("*")) return from.endsWith("*") || from.endsWith(pattern.slice(1));
  const covers = (wide: string, narrow: string): boolean => wide.endsWith("*") && narrow.startsWith(wide.slice(0, -1));
  return from === pattern || covers(from, pattern) || covers(pattern, from);
}
