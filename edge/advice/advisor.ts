// The advisor: which settings or headers would turn observed misses into hits, how many, and at what price. Misses
// with the same cure (cures.ts) make one piece of advice, which is tried once more as it is printed.
// Invariant: advice is given only if it turns a miss into a hit under the routes in use. So it ends once it is followed.

import type { Advice, AdviceStep } from "../../config/runtime/advice.ts";
import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { writtenMembers, writtenRoute } from "../../config/schema/written-route.ts";
import { checksOf } from "./checks.ts";
import {
  type Cures,
  casesIn,
  cureFor,
  groupsOf,
  isForPaths,
  isSetting,
  mended,
  remediesOf,
  withSettings,
} from "./cures.ts";
import { casesOf, type Evidence, routeOf } from "./evidence.ts";
import { type Case, forecastOf } from "./forecast.ts";
import { withLearning, wonBy } from "./gain.ts";
import { MOST_PATTERNS, matcherOf, patternsFor } from "./patterns.ts";
import type { Cases, Proposal, Remedy } from "./remedies.ts";

/** Pieces of advice at a time, and the paths that each shows. */
const MOST_ADVICE = 8;
const SHOWN_PATHS = 3;
/** Less is not worth a change of the origin or a check, unless somebody asks about that URL. */
const LEAST_SHARE = 0.02;
/** If so many misses had no repeated request among them, caching them would gain nothing. */
const TELLING_MISSES = 20;

/** The advice, the greatest gain first and checks last. With `about`, only the advice that concerns this URL's path. */
export function advise(evidence: Evidence, about?: string): Advice[] {
  const cases = casesOf(evidence);
  const names = new Set(evidence.routes.map(({ name }) => name));
  const proposals = [...Map.groupBy(cases, ({ route }) => route).values()].flatMap((ofRoute) => {
    const misses = ofRoute.filter((one) => one.requests > 0 && forecastOf(one).kind === "miss");
    const cures = misses.flatMap((one) => cureFor(one, evidence) ?? []);
    const incurable = misses.filter((one) => !cures.some((cure) => cure.one === one));
    const proposed = groupsOf(cures, evidence).flatMap(
      (group) => propose(group, { evidence, ofRoute, cures, names }) ?? [],
    );
    return [...proposed, ...checksOf(incurable, evidence)];
  });
  const withoutQuery = (url: string): string => url.replace(/\?.*/, "");
  const isWanted = ({ kind, cases, requests }: Proposal): boolean =>
    about === undefined
      ? kind === "setting" || requests >= LEAST_SHARE * evidence.requests
      : cases.some(({ miss }) => withoutQuery(miss.url) === withoutQuery(about));
  return proposals
    .filter(isWanted)
    .sort((a, b) => Number(a.kind === "check") - Number(b.kind === "check") || b.requests - a.requests)
    .slice(0, MOST_ADVICE)
    .map((proposal) => adviceOf(proposal, evidence));
}

function adviceOf({ cases, requests, ...texts }: Proposal, evidence: Evidence): Advice {
  const paths = pathsOf(cases);
  return {
    ...texts,
    route: cases[0].route.name,
    causes: [...new Set(cases.map(({ miss }) => miss.cause))],
    paths: paths.slice(0, SHOWN_PATHS),
    pathCount: paths.length,
    share: Math.min(1, requests / Math.max(1, evidence.requests)),
  };
}

const pathsOf = (cases: readonly Case[]): string[] => [...new Set(cases.map(({ path }) => path))];

interface Surroundings {
  readonly evidence: Evidence;
  /** All cases of the route. */
  readonly ofRoute: readonly Case[];
  readonly cures: Cures;
  /** The names that routes have, or that advice has given. */
  readonly names: Set<string>;
}

function propose(group: Cures, surroundings: Surroundings): Proposal | undefined {
  const { evidence, ofRoute, cures } = surroundings;
  const [all, remedies] = [casesIn(group), remediesOf(group)];
  const { route } = all[0];
  // A setting of the whole route has the same line in all pieces of advice, so that none undoes another.
  const casesFor = (remedy: Remedy): Cases =>
    casesIn(
      (isSetting(remedy) && !isForPaths(remedy) ? cures : group).filter((cure) => cure.remedies.includes(remedy)),
    );
  const changed = withSettings(route, remedies, casesFor, evidence);
  const paths = remedies.some(isForPaths) ? ownPaths(all, changed, surroundings) : undefined;
  const isMatched = matcherOf(paths ?? ["/*"]);
  const [first, ...others] = all.filter(({ path }) => isMatched(path));
  if (first === undefined) return undefined;
  const cases: Cases = [first, ...others];
  const tried = withLearning(cases, ofRoute).map((one) => mended(one, remedies, changed));
  const requests = wonBy(tried, evidence);
  const step = remedies.some(isSetting) ? settingStep(route, changed, paths, surroundings.names) : "none";
  const counted = cases.reduce((sum, one) => sum + one.counted, 0);
  if (step === undefined || (requests === 0 && counted >= TELLING_MISSES)) return undefined;
  const told = remedies.toReversed();
  const prices = new Set(told.flatMap((remedy) => remedy.price?.(casesFor(remedy), evidence) ?? []));
  const findings = new Set(told.map((remedy) => remedy.finding(casesFor(remedy), evidence)));
  const atOrigin = told.flatMap((remedy) => (remedy.kind === "origin" ? remedy.step(casesFor(remedy)) : []));
  return {
    kind: atOrigin.length > 0 ? "origin" : "setting",
    finding: `${[...findings].join("; ")}.${atOrigin.length > 0 ? " No setting helps." : ""}`,
    steps: [...atOrigin, ...(step === "none" ? [] : [step])],
    price: [...prices].join(" ") || undefined,
    cases,
    requests,
  };
}

/** The paths of a route of their own for these cases; undefined if their present route is as narrow. */
function ownPaths(cases: Cases, changed: Route, { evidence, ofRoute }: Surroundings): string[] | undefined {
  const { route } = cases[0];
  const wanted = pathsOf(cases).filter((path) => !path.includes("*"));
  const asGuest = (one: Case): Case => ({
    ...one,
    route: changed,
    miss: { ...one.miss, cause: "new", cookies: [], withheld: [], setCookies: [] },
    fillCookies: [],
  });
  const hitUrls = evidence.hitUrls.filter((url) => routeOf(evidence.routes, url, route.name) === route);
  const others = [
    ...pathsOf(ofRoute.filter((one) => forecastOf(asGuest(one)).kind === "hit")),
    ...hitUrls.map((url) => partsOfUrl(url).path),
  ].filter((path) => !wanted.includes(path));
  const arePublic = cases.every(({ miss }) => /\bpublic\b/i.test(miss.fields["cache-control"] ?? ""));
  const patterns = patternsFor(wanted, others, route, arePublic ? "public" : "unknown");
  const isWhole = route.match.paths?.every((own) => patterns.some((pattern) => matcherOf([pattern])(own)));
  return isWhole || (patterns.length > MOST_PATTERNS && others.length === 0)
    ? undefined
    : patterns.slice(0, MOST_PATTERNS);
}

/** Undefined if the configuration would refuse the lines, as it does a list that is too long. */
function settingStep(
  route: Route,
  changed: Route,
  paths: string[] | undefined,
  names: Set<string>,
): AdviceStep | undefined {
  if (paths === undefined) {
    const lines = writtenMembers(changed, route);
    return lines && { text: `Set on the route ${route.name}:`, lines };
  }
  const name = freeName(paths, names);
  const lines = writtenRoute({ ...changed, name, match: { ...route.match, paths } });
  return lines && { text: `Add this route before the route ${route.name}:`, lines };
}

/** The first folder of the patterns, or a general name, with a number if that is taken. */
function freeName(paths: readonly string[], names: Set<string>): string {
  const [folder, ...others] = new Set(paths.map((path) => /^\/([a-z][a-z0-9-]{0,23})(?:\/|$)/.exec(path)?.[1]));
  const base = (others.length === 0 && folder) || "pages";
  let name = base;
  for (let number = 2; names.has(name); number += 1) name = `${base}-${number}`;
  names.add(name);
  return name;
}
