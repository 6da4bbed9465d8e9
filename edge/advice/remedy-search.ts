// Finds the fewest remedies (remedies.ts) that turn a miss into a hit. It applies all that fit, and then drops each one
// without which the forecast (forecast.ts) is still a hit. Settings are tried before changes at the origin, because an
// owner can always make them.

import type { Route } from "../../config/schema/schema.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { isHtml, isRendered, mayBeSession } from "./miss.ts";
import {
  BLANKET_LIFETIMES,
  guarded,
  isOriginsCookie,
  isUnlikeAssets,
  type Misses,
  mayBeLiveData,
  type OriginRemedy,
  PAGE_LIFETIME,
  REMEDIES,
  type Remedy,
  SET_NO_COOKIE,
  type SettingRemedy,
} from "./remedies.ts";

export interface RemediedMiss {
  readonly one: RoutedMiss;
  readonly remedies: readonly Remedy[];
}

/** A non-empty list of one route's misses, each with its remedies. */
export type RemediedMisses = readonly RemediedMiss[];

export const isSetting = (remedy: Remedy): remedy is SettingRemedy => remedy.kind === "setting";

export const isAtOrigin = (remedy: Remedy): remedy is OriginRemedy => remedy.kind === "origin";

/** Whether a remedy is a setting that needs a route of its own. */
export const isForPaths = (remedy: Remedy): boolean => isSetting(remedy) && remedy.extent !== "route";

/**
 * Whether a remedy may be combined with a fix at the origin. TTL settings may not: an origin that is edited anyway
 * should send the TTL.
 */
const suitsOrigin = (remedy: Remedy): boolean => !isSetting(remedy) || remedy.extent !== "lifetime";

/** The misses without their remedies. Throws if the list is empty. */
export function missesIn([first, ...others]: RemediedMisses): Misses {
  if (first === undefined) throw new Error("a group of misses is empty");
  return [first.one, ...others.map(({ one }) => one)];
}

/** The remedies that any of these misses needs. */
export const remediesOf = (remedied: RemediedMisses): Remedy[] =>
  REMEDIES.filter((remedy) => remedied.some(({ remedies }) => remedies.includes(remedy)));

/**
 * Applies the settings among `remedies` to the route `before`. `missesFor` gives the misses that determine a setting's
 * value.
 */
export function withSettings(
  before: Route,
  remedies: readonly Remedy[],
  missesFor: (remedy: Remedy) => Misses,
  evidence: Evidence,
): Route {
  let route = before;
  for (const remedy of remedies.filter(isSetting))
    route = { ...route, ...remedy.settings(route, missesFor(remedy), evidence) };
  return route;
}

/** Moves a miss to `route`, and simulates `remedies` on it. Skips settings, which `route` must already contain. */
export const mended = (one: RoutedMiss, remedies: readonly Remedy[], route: Route, evidence: Evidence): RoutedMiss =>
  remedies.reduce<RoutedMiss>((so, remedy) => (isSetting(remedy) ? so : remedy.mend(so, evidence)), { ...one, route });

/** Finds the fewest remedies that turn a miss into a hit; undefined if none do. */
export function withRemedies(one: RoutedMiss, evidence: Evidence): RemediedMiss | undefined {
  const givesHit = (chosen: readonly Remedy[], before = one.route): boolean => {
    const remedies = guarded(chosen, one, evidence);
    const route = withSettings(before, remedies, () => [one], evidence);
    return forecastOf(mended(one, remedies, route, evidence)).kind === "hit";
  };
  const possible = REMEDIES.filter(({ fits }) => fits(one, evidence));
  const unsharing = possible.filter(({ shares }) => !shares);
  // If only cookies cause the miss, advise no TTL. A TTL would seem to help merely because advice on cookies
  // accompanies it. But only a TTL gives a file to visitors with one of the origin's own cookies.
  const needsTtl = !isRendered(one.miss) && one.miss.cookies.some((name) => isOriginsCookie(name, evidence));
  const hasLifetime = !needsTtl && givesHit(unsharing, { unknownCookies: "ignore", ...one.route });
  const fitting = hasLifetime ? unsharing : possible;
  const all = [fitting.filter((remedy) => !isAtOrigin(remedy)), fitting.filter(suitsOrigin)].find((some) =>
    givesHit(some),
  );
  const fewest = all?.reduce((remaining, remedy) => {
    const others = remaining.filter((other) => other !== remedy);
    return givesHit(others) ? others : remaining;
  }, all);
  return fewest && { one, remedies: guarded(fewest, one, evidence) };
}

/**
 * Whether a file's miss needs `edgeSeconds` or `defaultSeconds`. These TTLs cache a response without checking that it
 * is a file.
 */
export const isUncheckedFile = ({ one, remedies }: RemediedMiss): boolean =>
  !isRendered(one.miss) && remedies.some((remedy) => BLANKET_LIFETIMES.includes(remedy));

/**
 * Whether the site's owner must confirm the TTL advised for these misses, because they may be live or generated data.
 */
export const isToConfirm = (remedied: RemediedMisses, evidence: Evidence): boolean =>
  remedied
    .filter(({ remedies }) => remedies.some(({ shares }) => shares))
    .some((member) => mayBeLiveData(member.one) || isUncheckedFile(member) || isUnlikeAssets(member.one, evidence));

/** Whether pages miss because the origin gives every guest a session. */
export const givesSessions = (remedied: RemediedMisses): boolean =>
  remedied.some(
    ({ one, remedies }) => remedies.includes(SET_NO_COOKIE) && isHtml(one.miss) && one.fillCookies.some(mayBeSession),
  );

/** Groups one route's misses by piece of advice. All misses of a path stay together, since they share its settings. */
export function groupsOf(remedied: RemediedMisses, evidence: Evidence): RemediedMisses[] {
  const keyOf = (ofPath: RemediedMisses): string => {
    const [remedies, misses] = [remediesOf(ofPath), missesIn(ofPath)];
    if (remedies.includes(PAGE_LIFETIME)) return "pages";
    if (givesSessions(ofPath)) return "sessions";
    const findings = remedies.filter(isAtOrigin).map((remedy) => remedy.finding(misses, evidence));
    // Leave the route's actions out of the key: no remedy changes them, and they may have thousands of rules.
    const { actions: _, ...settings } = withSettings(
      misses[0].route,
      remedies.filter(isForPaths),
      () => misses,
      evidence,
    );
    return JSON.stringify([findings, settings, isToConfirm(ofPath, evidence)]);
  };
  const ofPaths = [...Map.groupBy(remedied, ({ one }) => one.path).values()].map(asMostNeed).map(pagesAlone);
  return [...Map.groupBy(ofPaths, keyOf).values()].map((alike) => alike.flat());
}

/**
 * Drops a path's non-page misses, such as JSON, if they need a route of their own while the page needs `pageSeconds`.
 * Their settings would otherwise reach the whole route.
 */
function pagesAlone(ofPath: RemediedMisses): RemediedMisses {
  const isPage = ({ remedies }: RemediedMiss): boolean => remedies.includes(PAGE_LIFETIME);
  return ofPath.some(isPage) ? ofPath.filter((member) => isPage(member) || !member.remedies.some(isForPaths)) : ofPath;
}

/**
 * Chooses one set of fixes at the origin for a path: the set that most requests need. New and returning visitors may
 * need different sets. Returns the misses with their remedies adjusted.
 */
function asMostNeed(all: RemediedMisses): RemediedMisses {
  // If a setting serves the browsers that open a page, the origin need not change for crawlers.
  const ofBrowsers = all.filter(({ one }) => one.miss.acceptsHtml);
  const hasRemedyInSettings = ofBrowsers.length > 0 && !remediesOf(ofBrowsers).some(isAtOrigin);
  const ofPath = hasRemedyInSettings ? all.filter(({ remedies }) => !remedies.some(isAtOrigin)) : all;
  const atOrigin = ({ remedies }: RemediedMiss): Remedy[] => remedies.filter(isAtOrigin);
  const requestsOf = (alike: RemediedMisses): number => alike.reduce((sum, { one }) => sum + one.requests, 0);
  const kinds = Map.groupBy(ofPath, (member) => `${atOrigin(member).map((remedy) => REMEDIES.indexOf(remedy))}`);
  const [max = [], ...others] = [...kinds.values()].sort((a, b) => requestsOf(b) - requestsOf(a));
  const needed = max.slice(0, 1).flatMap(atOrigin);
  if (needed.length === 0) return max;
  return [max, ...others].flat().map(({ one, remedies }) => ({
    one,
    remedies: [...needed, ...remedies.filter((remedy) => !isAtOrigin(remedy) && suitsOrigin(remedy))],
  }));
}
