// Finds the fewest remedies (remedies.ts) with which a forecast (forecast.ts) turns a miss into a hit, and groups misses
// that one piece of advice can cure. A setting comes before a change at the origin, because an owner can always make it.

import type { Route } from "../../config/schema/schema.ts";
import type { Evidence } from "./evidence.ts";
import { type Case, forecastOf } from "./forecast.ts";
import { type Cases, guarded, type OriginRemedy, REMEDIES, type Remedy, type SettingRemedy } from "./remedies.ts";

/** A miss, and the remedies that make it a hit. */
export interface Cure {
  readonly one: Case;
  readonly remedies: readonly Remedy[];
}

/** Cures of one route; never empty. */
export type Cures = readonly Cure[];

export const isSetting = (remedy: Remedy): remedy is SettingRemedy => remedy.kind === "setting";

export const isAtOrigin = (remedy: Remedy): remedy is OriginRemedy => remedy.kind === "origin";

/** Whether a remedy is a setting that needs a route of its own. */
export const isForPaths = (remedy: Remedy): boolean => isSetting(remedy) && remedy.extent !== "route";

/** If the origin has to change anyway, the lifetime should come from there, too. */
const suitsOrigin = (remedy: Remedy): boolean => !isSetting(remedy) || remedy.extent !== "lifetime";

/** Throws if there is no cure. */
export function casesIn([first, ...others]: Cures): Cases {
  if (first === undefined) throw new Error("a group of cures is empty");
  return [first.one, ...others.map(({ one }) => one)];
}

/** The remedies that any of the cures needs. */
export const remediesOf = (cures: Cures): Remedy[] =>
  REMEDIES.filter((remedy) => cures.some(({ remedies }) => remedies.includes(remedy)));

/** A route with the settings among these remedies, each for the cases that need it. */
export function withSettings(
  before: Route,
  remedies: readonly Remedy[],
  casesFor: (remedy: Remedy) => Cases,
  evidence: Evidence,
): Route {
  let route = before;
  for (const remedy of remedies.filter(isSetting))
    route = { ...route, ...remedy.settings(route, casesFor(remedy), evidence) };
  return route;
}

/** A case on another route, after the origin and its owner have followed these remedies. */
export const mended = (one: Case, remedies: readonly Remedy[], route: Route, evidence: Evidence): Case =>
  remedies.reduce<Case>((so, remedy) => (isSetting(remedy) ? so : remedy.mend(so, evidence)), { ...one, route });

/** Undefined if no remedies make it a hit. */
export function cureFor(one: Case, evidence: Evidence): Cure | undefined {
  const cures = (chosen: readonly Remedy[], before = one.route): boolean => {
    const remedies = guarded(chosen, one, evidence);
    const route = withSettings(before, remedies, () => [one], evidence);
    return forecastOf(mended(one, remedies, route, evidence)).kind === "hit";
  };
  const possible = REMEDIES.filter(({ fits }) => fits(one, evidence));
  const unsharing = possible.filter(({ shares }) => !shares);
  // A lifetime brings the question about cookies with it, so it would seem to cure a miss that only cookies cause.
  const hasLifetime = cures(unsharing, { unknownCookies: "ignore", ...one.route });
  const fitting = hasLifetime ? unsharing : possible;
  const all = [fitting.filter((remedy) => !isAtOrigin(remedy)), fitting.filter(suitsOrigin)].find((some) =>
    cures(some),
  );
  const fewest = all?.reduce((kept, remedy) => {
    const others = kept.filter((other) => other !== remedy);
    return cures(others) ? others : kept;
  }, all);
  return fewest && { one, remedies: guarded(fewest, one, evidence) };
}

/** The cures of one route, by piece of advice. A path has one route and one program, so it gets one piece. */
export function groupsOf(cures: Cures, evidence: Evidence): Cures[] {
  const keyOf = (ofPath: Cures): string => {
    const [remedies, cases] = [remediesOf(ofPath), casesIn(ofPath)];
    const findings = remedies.filter(isAtOrigin).map((remedy) => remedy.finding(cases, evidence));
    // Actions do not change, and may have thousands of rules.
    const { actions: _, ...settings } = withSettings(
      cases[0].route,
      remedies.filter(isForPaths),
      () => cases,
      evidence,
    );
    return JSON.stringify([findings, settings]);
  };
  const ofPaths = [...Map.groupBy(cures, ({ one }) => one.path).values()].map(asMostNeed);
  return [...Map.groupBy(ofPaths, keyOf).values()].map((alike) => alike.flat());
}

/**
 * Visitors of a path may need different things from the origin, as new and returning ones do. What most of them need
 * comes first, and the others may get advice once that is followed.
 */
function asMostNeed(ofPath: Cures): Cures {
  const atOrigin = ({ remedies }: Cure): Remedy[] => remedies.filter(isAtOrigin);
  const requestsOf = (alike: Cures): number => alike.reduce((sum, { one }) => sum + one.requests, 0);
  const kinds = Map.groupBy(ofPath, (cure) => `${atOrigin(cure).map((remedy) => REMEDIES.indexOf(remedy))}`);
  const [most = [], ...others] = [...kinds.values()].sort((a, b) => requestsOf(b) - requestsOf(a));
  const needed = most.slice(0, 1).flatMap(atOrigin);
  if (needed.length === 0) return most;
  return [most, ...others].flat().map(({ one, remedies }) => ({
    one,
    remedies: [...needed, ...remedies.filter((remedy) => !isAtOrigin(remedy) && suitsOrigin(remedy))],
  }));
}
