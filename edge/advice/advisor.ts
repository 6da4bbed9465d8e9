// The advisor: finds the settings or headers that would turn observed misses into hits, how many, and at what price. A
// *remedy* is one such change (remedies.ts). Misses that need the same remedies make one piece of *advice*, such as
// "give /logo.png and /app.js a route with `ttl.fileSeconds`". It is checked once more in the form in which it is
// printed.
// Invariant: advice turns a miss into a hit under the routes in use, or prevents wrong or old pages. So it ends once
// followed, except for lines that the owner leaves as comments.

import { type Advice, type AdviceStep, HEADING_PATHS } from "../../config/runtime/advice.ts";
import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { namesFile } from "../request/static-files.ts";
import { changingCookiesAdvice } from "./changing-cookies.ts";
import { checksOf } from "./checks.ts";
import { editorsAdvice, renewalStep } from "./editors.ts";
import { type Evidence, routedMisses, routeOf } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { neverRepeats, withLearning, wonBy } from "./gain.ts";
import { isHtml, isRendered, withoutQuery } from "./miss.ts";
import { exceptionSteps, pagesRoute } from "./pages.ts";
import { folderPatterns, matcherOf, patternsFor, patternsLike } from "./patterns.ts";
import {
  cookiesToConfirm,
  type DraftAdvice,
  type Effect,
  type Misses,
  PAGE_LIFETIME,
  type Remedy,
  VARIANT_HEADERS,
} from "./remedies.ts";
import {
  groupsOf,
  isAtOrigin,
  isForPaths,
  isSetting,
  isToConfirm,
  mended,
  missesIn,
  type RemediedMisses,
  remediesOf,
  withRemedies,
  withSettings,
} from "./remedy-search.ts";
import { additionSteps, asComments, changeSteps, confirmationStep, freeName, nameFor } from "./route-steps.ts";

/** The most pieces of advice at a time, and the most cookies that each asks about. */
const MOST_ADVICE = 8;
const MOST_COOKIES = 24;
/** A change at the origin or a check is advised only for this share of all requests, unless its URL is asked about. */
const LEAST_SHARE = 0.02;
/** Advice without a gain is dropped after this many misses. With fewer, a repeated request may be still to come. */
const TELLING_MISSES = 20;

/** The advice: against wrong and old pages first, then by gain, and checks last. With `about`, only that for this URL's path. */
export function advise(evidence: Evidence, about?: string): Advice[] {
  const byRoute = Map.groupBy(routedMisses(evidence), ({ route }) => route);
  const names = new Set(evidence.routes.map(({ name }) => name));
  const drafts = [...byRoute.values()].flatMap((ofRoute) => {
    const misses = ofRoute.filter((one) => one.requests > 0 && forecastOf(one).kind === "miss");
    const remedied = misses.flatMap((one) => withRemedies(one, evidence) ?? []);
    const withoutRemedy = misses.filter((one) => !remedied.some((member) => member.one === one));
    const drafted = groupsOf(remedied, evidence).flatMap(
      (group) => draftAdvice(group, { evidence, ofRoute, remedied, names }) ?? [],
    );
    return [...drafted, ...checksOf(withoutRemedy, evidence)];
  });
  const isWanted = ({ kind, misses, requests, effect }: DraftAdvice): boolean =>
    about === undefined
      ? (kind === "setting" && !effect?.needsConfirmation) || requests >= LEAST_SHARE * evidence.requests
      : misses.some(({ miss }) => withoutQuery(miss.url) === withoutQuery(about));
  const urgent = evidence.routes
    .flatMap((route) => changingCookiesAdvice(route, byRoute.get(route) ?? [], evidence) ?? [])
    .filter(({ paths }) => about === undefined || paths.includes(partsOfUrl(about).path));
  const wanted = drafts
    .filter(isWanted)
    .sort((a, b) => Number(a.kind === "check") - Number(b.kind === "check") || b.requests - a.requests);
  const cachesPages =
    wanted.some(({ effect }) => effect?.renews === "pages") ||
    (about === undefined && evidence.hitUrls.some((url) => !namesFile(url)));
  const first = [...urgent, ...(cachesPages ? editorsAdvice(evidence, names) : [])].slice(0, MOST_ADVICE);
  const forHits = inOrderOfRoutes(wanted.slice(0, MOST_ADVICE - first.length));
  return [...first, ...forHits.map((draft) => adviceOf(draft, evidence))];
}

/** The route for all pages is added after those for single paths that browsers open, since the first match wins. */
function inOrderOfRoutes(drafts: readonly DraftAdvice[]): DraftAdvice[] {
  const isShadowed = ({ misses, effect }: DraftAdvice): boolean =>
    effect?.adds === "paths" && misses.some(({ miss }) => miss.acceptsHtml);
  const last = drafts.findLastIndex(isShadowed);
  const placeOf = (draft: DraftAdvice): number =>
    draft.effect?.adds === "pages" ? Math.max(drafts.indexOf(draft), last + 0.5) : drafts.indexOf(draft);
  return drafts.toSorted((a, b) => placeOf(a) - placeOf(b));
}

function adviceOf({ misses, requests, effect: _, ...texts }: DraftAdvice, evidence: Evidence): Advice {
  const paths = pathsOf(misses);
  return {
    ...texts,
    route: misses[0].route.name,
    causes: [...new Set(misses.map(({ miss }) => miss.cause))],
    paths,
    pathCount: paths.length,
    share: Math.min(1, requests / Math.max(1, evidence.requests)),
  };
}

const pathsOf = (misses: readonly RoutedMiss[]): string[] => [...new Set(misses.map(({ path }) => path))];

interface Surroundings {
  readonly evidence: Evidence;
  /** All misses of the route. */
  readonly ofRoute: readonly RoutedMiss[];
  readonly remedied: RemediedMisses;
  /** The route names that are taken, including those in earlier advice. */
  readonly names: Set<string>;
}

function draftAdvice(whole: RemediedMisses, surroundings: Surroundings): DraftAdvice | undefined {
  const { evidence, ofRoute } = surroundings;
  const group = worthCaching(whole, surroundings);
  if (group.length === 0) return undefined;
  const [misses, remedies] = [missesIn(group), remediesOf(group)];
  const changed = changedRoute(group, surroundings);
  const tried = withLearning(misses, ofRoute).map((one) => mended(one, remedies, changed, evidence));
  const shares = remedies.some((remedy) => remedy.shares);
  const requests = wonBy(tried, shares ? "new" : "cached", evidence);
  const counted = misses.reduce((sum, one) => sum + one.counted, 0);
  if (requests === 0 && counted >= TELLING_MISSES) return undefined;
  const inRoutes = routeSteps(group, changed, surroundings);
  if (inRoutes === undefined) return undefined;
  const told = remedies.toReversed().map((remedy) => ({ remedy, own: missesFor(remedy, group, surroundings) }));
  const prices = new Set(told.flatMap(({ remedy, own }) => remedy.price?.(own, evidence) ?? []));
  const findings = new Set(told.flatMap(({ remedy, own }) => remedy.finding(own, evidence) ?? []));
  const atOrigin = told.flatMap(({ remedy, own }) => (isAtOrigin(remedy) ? remedy.step(own) : []));
  const paths = pathsOf(misses);
  const where = atOrigin.length > 0 && paths.length > HEADING_PATHS ? [{ text: "The paths are:", lines: paths }] : [];
  const needsConfirmation = isToConfirm(group, evidence);
  const renews = shares ? (misses.some(({ miss }) => isRendered(miss)) ? "pages" : "files") : undefined;
  return {
    kind: atOrigin.length > 0 ? "origin" : remedies.some(isSetting) ? "setting" : "check",
    finding: `${[...findings].join("; ")}.${atOrigin.length > 0 ? " No setting helps." : ""}`,
    steps: [
      ...(needsConfirmation ? [CONFIRM_LIVE_DATA] : []),
      ...atOrigin,
      ...where,
      ...(atOrigin.length > 0 && renews === "pages" ? [RECIPE] : []),
      ...inRoutes.steps,
      ...(renews === undefined ? [] : [renewalStep(misses[0].miss.url, renews, evidence)]),
    ],
    price: [...prices].join(" ") || undefined,
    ...((needsConfirmation || remedies.some(({ isUpperBound }) => isUpperBound)) && { isUpperBound: true }),
    misses,
    requests,
    effect: { adds: inRoutes.adds, renews, needsConfirmation },
  };
}

const CONFIRM_LIVE_DATA: AdviceStep = {
  text: "No browser opens these as pages, so they may be live data, such as a health check or alerts. Leave out those that are, and only then use the lines below.",
  lines: [],
};

const RECIPE: AdviceStep = {
  text: "If you cannot change the program, a fetchOrigin hook can do this for it (docs/own-code.md).",
  lines: [],
};

/** A route-wide setting such as `ignoreCookies` covers all misses, so that no piece of advice undoes another. */
const missesFor = (remedy: Remedy, group: RemediedMisses, { remedied }: Surroundings): Misses =>
  missesIn(
    (isSetting(remedy) && !isForPaths(remedy) ? remedied : group).filter((member) => member.remedies.includes(remedy)),
  );

const changedRoute = (group: RemediedMisses, surroundings: Surroundings): Route =>
  withSettings(
    missesIn(group)[0].route,
    remediesOf(group),
    (remedy) => missesFor(remedy, group, surroundings),
    surroundings.evidence,
  );

/** Leaves out paths whose URLs never repeat, and those with a `*`, which a route would read as a pattern. */
function worthCaching(group: RemediedMisses, surroundings: Surroundings): RemediedMisses {
  const route = changedRoute(group, surroundings);
  const isWorthIt = (path: string): boolean => {
    const ofPath = surroundings.ofRoute.filter((one) => one.path === path).map((one) => ({ ...one, route }));
    return !path.includes("*") && !neverRepeats(ofPath, surroundings.evidence);
  };
  const paths = new Set(pathsOf(missesIn(group)).filter(isWorthIt));
  return group.filter(({ one }) => paths.has(one.path));
}

/** The steps that change or add a route; undefined if the configuration would refuse them. */
function routeSteps(
  group: RemediedMisses,
  changed: Route,
  surroundings: Surroundings,
): (Pick<Effect, "adds"> & { readonly steps: AdviceStep[] }) | undefined {
  const { evidence, names, ofRoute } = surroundings;
  const [misses, remedies] = [missesIn(group), remediesOf(group)];
  const { route } = misses[0];
  const isForAllPages = remedies.includes(PAGE_LIFETIME) && route.match.when === undefined;
  const paths = !isForAllPages && remedies.some(isForPaths) ? ownPaths(misses, remedies, surroundings) : undefined;
  const listed = paths && { ...changed, name: freeName(nameFor(paths), names), match: { ...route.match, paths } };
  const added = isForAllPages ? pagesRoute(changed, names) : listed;
  const target = added ?? changed;
  names.add(target.name);
  const afterwards = misses.map((one) => mended(one, remedies.filter(isAtOrigin), target, evidence));
  const cookies = remedies.some(({ kind }) => kind === "question") ? cookiesToConfirm(afterwards, evidence) : [];
  // The confirmation step prints all of `ignoreCookies`, so the other steps omit that setting.
  const before = cookies.length > 0 ? { ...route, ignoreCookies: target.ignoreCookies } : route;
  const exceptions = isForAllPages ? exceptionSteps(route, ofRoute, evidence, names) : [];
  const steps = added ? additionSteps(route, added) : changeSteps(before, target);
  if (exceptions === undefined || steps === undefined) return undefined;
  const adds = added && (isForAllPages ? "pages" : "paths");
  // If the lifetime comes from the origin, the route only guards it, and must never be left out.
  const isComment = isToConfirm(group, evidence) && !remedies.some(isAtOrigin);
  const confirmation = cookies.length > 0 ? [confirmationStep(target, cookies.slice(0, MOST_COOKIES))] : [];
  return { adds, steps: [...exceptions, ...(isComment ? asComments(steps) : steps), ...confirmation] };
}

/** The paths of a new route for these misses; undefined if their present route matches no others. */
function ownPaths(misses: Misses, remedies: readonly Remedy[], { evidence }: Surroundings): string[] | undefined {
  const { route } = misses[0];
  const { routes, hitUrls, hazards } = evidence;
  const wanted = pathsOf(misses);
  const answered = evidence.misses.flatMap(({ miss }) => (miss.status === 404 ? [] : miss.url));
  const others = [...answered, ...hitUrls, ...hazards.map(({ url }) => url)]
    .filter((url) => routeOf(routes, url, { route: route.name }) === route)
    .map((url) => partsOfUrl(url).path)
    .filter((path) => !wanted.includes(path));
  // `variantHeaders` harms no path, so it may cover a whole folder.
  const isHarmless = remedies.filter(isForPaths).every((remedy) => remedy === VARIANT_HEADERS);
  // No rule tells the page `/shop/7` from the cart at `/shop/warenkorb`.
  const widen = misses.some(({ miss }) => isHtml(miss)) ? (): string[] => [] : patternsLike;
  const patterns = patternsFor(wanted, others, route, isHarmless ? folderPatterns : widen);
  return route.match.paths?.every(matcherOf(patterns)) ? undefined : patterns;
}
