// Finds rules that no request reaches, because an earlier rule takes their requests, or their route does not match
// them. It reports only definite cases. Several routes often share one `actions` object, so a redirect or a rewrite
// gets a warning only if it applies on none of them. A whole route that is hidden is an error (validate-routes.ts).

import { normalizePart } from "../../runtime/url/normal-url.ts";
import { isSpared, sparedBy } from "../../runtime/url/spared-paths.ts";
import type { Actions } from "../action-schema.ts";
import { allCovered, methodsCovered, PatternIndex, patternCovers } from "../covering.ts";
import { hiddenByMove, named, protectionsToKeep } from "../route-order.ts";
import { pathsOf } from "../route-overlap.ts";
import { below, type Report } from "../rules.ts";
import type { Config, Route } from "../schema.ts";
import { layersOf } from "../site-actions.ts";
import { inline } from "../written-route.ts";

/** A redirect or rewrite on one route, and why it never applies, if so. Equal rules on other routes share its `id`. */
interface CheckedRule {
  readonly id: string;
  readonly place: readonly PropertyKey[];
  readonly whyUnreached: string | undefined;
}

/** Reports the paths, hosts, redirects, rewrites and entries of `controlAccess.grants` that never apply. */
export function checkReach(config: Config, report: Report): void {
  const rules = config.routes.flatMap((route, position) => {
    const taken = new PatternIndex<string>();
    for (const earlier of config.routes.slice(0, position).filter((one) => takesRequestsOf(one, route))) {
      for (const path of pathsOf(earlier)) taken.add(path, earlier.name);
    }
    const remedies = new Map<string, string>();
    for (const [index, path] of (route.match.paths ?? []).entries()) {
      const earlier = taken.covering(normalizePart(path));
      if (earlier === undefined) continue;
      const detail = `${inline(path)} never gets here, because the earlier route ${earlier} matches it`;
      const remedy = remedies.getOrInsertComputed(earlier, () =>
        remedyFor(route, earlier, config.routes.slice(0, position)),
      );
      report(`${detail}; ${remedy}`, "routes", position, "match", "paths", index);
    }
    checkAliasedHosts(route, config, below(report, "routes", position, "match", "hosts"));
    const { route: own } = layersOf(route);
    return [...pathRulesOf(own, pathsOf(route), taken), ...hostRulesOf(own, route)].map((rule) => ({
      ...rule,
      position,
    }));
  });
  const reached = new Set(rules.filter(({ whyUnreached }) => whyUnreached === undefined).map(({ id }) => id));
  for (const { id, position, place, whyUnreached } of rules) {
    if (!reached.has(id)) report(`never applies, because ${whyUnreached}`, "routes", position, "actions", ...place);
  }
  checkSiteRules(config, (reason, ...place) => report(`never applies, because ${reason}`, "actions", ...place));
  checkGrants(config, report);
}

/** Advice for a path of `route` that the earlier route named `taker` matches. No advised move hides a whole route. */
function remedyFor(route: Route, taker: string, earlier: readonly Route[]): string {
  const hidden = hiddenByMove(route, earlier);
  if (hidden.some(({ name }) => name === taker))
    return "decide which of the two routes should match it, and change the other's paths";
  const move =
    hidden.length === 0
      ? "put this route first"
      : `this route must come before that one and stay behind ${named(hidden)}`;
  const passed = earlier.filter((other) => !hidden.includes(other));
  return `${move}${protectionsToKeep(route, passed)}, or remove the path`;
}

/**
 * Reports site-wide redirects and rewrites that never apply, because no route that inherits them matches their URL. A
 * redirect between hosts needs a route for only one of the two hosts.
 */
function checkSiteRules({ actions = {}, routes }: Config, report: Report): void {
  const having = (name: keyof Actions): Route[] => routes.filter((route) => layersOf(route).site[name] !== undefined);
  for (const name of ["redirect", "rewrite"] as const) {
    const paths = having(name).flatMap(pathsOf);
    for (const { place, whyUnreached } of pathRulesOf({ [name]: actions[name] }, paths, new PatternIndex())) {
      if (whyUnreached !== undefined)
        report(whyUnreached.replace("the route does not match", "no route matches"), ...place);
    }
  }
  const { from = [], to = "" } = actions.redirect?.hosts ?? {};
  const isMatched = (host: string): boolean => having("redirect").some(({ match }) => allCovered(match.hosts, [host]));
  for (const [index, host] of from.entries()) {
    if (isMatched(host) || isMatched(to.replace(/:\d+$/, ""))) continue;
    report(`no route matches "${host}"; add that to match.hosts`, "redirect", "hosts", "from", index);
  }
}

/**
 * Whether `earlier` has no condition and covers the second route's hosts and methods, so that only paths tell them
 * apart.
 */
const takesRequestsOf = ({ match: earlier }: Route, { match }: Route): boolean =>
  earlier.when === undefined &&
  allCovered(earlier.hosts, match.hosts) &&
  methodsCovered(earlier.methods, match.methods);

/**
 * Yields each path redirect and rewrite, with the reason if it never applies. `paths` are the route's own; `taken` maps
 * earlier routes' paths to their names.
 */
function* pathRulesOf(actions: Actions, paths: readonly string[], taken: PatternIndex<string>): Iterable<CheckedRule> {
  const own = new PatternIndex<true>();
  for (const path of paths) own.add(path, true);
  const isMatched = (from: string): boolean =>
    own.covering(from) ??
    (from.endsWith("*") && paths.some((path) => path.startsWith("*") || patternCovers(from, path)));
  const lists = [
    [["redirect", "paths"], actions.redirect?.paths],
    [["rewrite"], actions.rewrite],
  ] as const;
  for (const [list, rules = []] of lists) {
    const before = new PatternIndex<{ readonly from: string; readonly spared: readonly string[] }>();
    const whyUnreached = (from: string, shown: string): string | undefined => {
      const [rule, route] = [before.covering(from), taken.covering(from)];
      const getsSpared =
        rule !== undefined &&
        normalizePart(rule.from) !== from &&
        (isSpared(rule.spared, from) || rule.spared.some((one) => patternCovers(from, one)));
      if (rule !== undefined && !getsSpared)
        return `the earlier rule for ${inline(rule.from)} matches ${shown}; put this rule first`;
      if (route !== undefined) return `the earlier route ${route} matches ${shown}; move this rule there`;
      return isMatched(from) ? undefined : `the route does not match ${shown}; add that to match.paths`;
    };
    for (const [index, { from, to }] of rules.entries()) {
      const path = normalizePart(from);
      yield {
        id: `${list} ${path} ${to}`,
        place: [...list, index, "from"],
        whyUnreached: whyUnreached(path, inline(from)),
      };
      before.add(path, { from, spared: list[0] === "redirect" ? sparedBy({ from, to }) : [] });
    }
  }
}

const hostRulesOf = (actions: Actions, { match }: Route): CheckedRule[] =>
  (actions.redirect?.hosts?.from ?? []).map((host, index) => ({
    id: host,
    place: ["redirect", "hosts", "from", index],
    whyUnreached: allCovered(match.hosts, [host])
      ? undefined
      : `the route does not match "${host}"; add that to match.hosts`,
  }));

function checkAliasedHosts({ match: { hosts = [] } }: Route, { aliases }: Config, report: Report): void {
  for (const [index, host] of hosts.entries()) {
    const site = Object.hasOwn(aliases, host) ? aliases[host]?.replace(/:\d+$/, "") : undefined;
    if (site === undefined || allCovered(hosts, [site])) continue;
    report(`"${host}" never matches, because an alias gets the routes of its site; write "${site}"`, index);
  }
}

function checkGrants({ controlAccess }: Config, report: Report): void {
  const before = new PatternIndex<string>();
  for (const [index, { who }] of (controlAccess?.grants ?? []).entries()) {
    const earlier = before.covering(who.toLowerCase());
    before.add(who.toLowerCase(), who);
    if (earlier === undefined) continue;
    const detail = `never applies, because the earlier grant for ${inline(earlier)} matches; put this grant first`;
    report(detail, "controlAccess", "grants", index);
  }
}
