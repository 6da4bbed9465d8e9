// Which route of a version and which deployed route can get the same request. Names and positions say nothing about
// that, so requests are divided into classes that match the same routes, by the patterns of edge/route/match-route.ts.
// Invariant: no pair that a request can have is left out. A pair that none can have may be included, if only the
// meaning of two different conditions rules it out.

import { spellPart } from "../../../config/runtime/spelling/normal-url.ts";
import { unescapedOnce } from "../../../config/runtime/spelling/unescaping.ts";
import type { Conditions } from "../../../config/schema/conditions.ts";
import type { Route } from "../../../config/schema/schema.ts";

/** The routes of one request. `applied` is undefined if the version has none for it. */
export interface RoutePair {
  readonly applied: Route | undefined;
  readonly deployed: Route;
}

/** The routes that match a class of requests: a bit for each of the version's, and then for each deployed one. */
type RouteSet = bigint;
/** A list for each route. An absent one matches everything. */
type Patterns = readonly (readonly string[] | undefined)[];

/** Classes that one step may combine, so that a command never hangs. Beyond it, all pairs count as possible. */
const COMBINED_CLASSES = 250_000;

/** The pairs, each once. Requests without a deployed route have none. */
export function routePairs(applied: readonly Route[], deployed: readonly Route[]): RoutePair[] {
  const selections = (routes: readonly Route[]): string => JSON.stringify(routes.map(({ match }) => match));
  if (selections(applied) === selections(deployed))
    return deployed.map((route, index) => ({ applied: applied[index], deployed: route }));
  const classes = requestClasses([...applied, ...deployed]);
  const partners = new Map(deployed.map((route) => [route, new Set(classes ? [] : [...applied, undefined])]));
  for (const set of classes ?? []) {
    const [ours, theirs] = [candidates(applied, set), candidates(deployed, set >> BigInt(applied.length))];
    for (const [index, route] of theirs.entries()) {
      const found = route && partners.get(route);
      if (found === undefined) continue;
      for (const [place, other] of ours.entries()) {
        if (found.has(other)) continue;
        const isTaken = (ahead: Route | undefined): boolean =>
          [route, other].some((one) => implies(one?.match.when, ahead?.match.when));
        if (!theirs.slice(0, index).some(isTaken) && !ours.slice(0, place).some(isTaken)) found.add(other);
      }
    }
  }
  return [...partners].flatMap(([route, found]) => [...found].map((other) => ({ applied: other, deployed: route })));
}

/** The routes of a set up to the first without conditions. If all have conditions, undefined follows them. */
function candidates(routes: readonly Route[], set: RouteSet): (Route | undefined)[] {
  const bits = set.toString(2);
  const matching = routes.filter((_, index) => bits[bits.length - 1 - index] === "1");
  const certain = matching.findIndex(({ match }) => match.when === undefined);
  return certain < 0 ? [...matching, undefined] : matching.slice(0, certain + 1);
}

/** Whether every request that meets `narrow` is known to meet `wide`. */
function implies(narrow: Conditions = {}, wide: Conditions = {}): boolean {
  const within = (some: readonly string[] | undefined, all: readonly string[] | undefined): boolean =>
    all === undefined || (some?.every((one) => all.includes(one)) ?? false);
  const eachWithin = (part: "fields" | "cookies"): boolean =>
    Object.entries(wide[part] ?? {}).every(([name, all]) =>
      Object.entries(narrow[part] ?? {}).some(([own, some]) => own === name && within(some, all)),
    );
  const [part, whole] = [narrow.share, wide.share];
  return (
    within(narrow.countries, wide.countries) &&
    within(narrow.devices, wide.devices) &&
    eachWithin("fields") &&
    eachWithin("cookies") &&
    (whole === undefined ||
      (part?.test === whole.test && part.cookie === whole.cookie && part.from >= whole.from && part.to <= whole.to))
  );
}

/** The classes by path, host and method; undefined if there are too many. */
function requestClasses(routes: readonly Route[]): RouteSet[] | undefined {
  const paths = routes.map(({ match }) => match.paths?.map(spellPart));
  const hosts = routes.map(({ match }) => match.hosts);
  const methods = routes.map(({ match }) => match.methods?.flatMap((one) => (one === "GET" ? [one, "HEAD"] : one)));
  // With `strictPaths`, routes also compete for a path as an origin may read it.
  const fold = (text: string): string => unescapedOnce(text).toLowerCase().replaceAll("*", "%2a");
  const readings = paths.map((list) => list?.map((pattern) => pattern.split("*").map(fold).join("*")));
  const [written, folded] = [classesOf(paths, "/"), classesOf(readings, "/")];
  const both = (one: RouteSet, other: RouteSet): RouteSet => one & other;
  const byUrl = combine(written && folded && [...written, ...folded], classesOf(hosts, ""), both);
  return combine(byUrl, classesOf(methods, ""), both);
}

/**
 * The classes of all texts that begin with `start`. Unless a pattern names a text exactly, its longest listed beginning
 * and its longest listed ending determine its routes.
 */
function classesOf(patterns: Patterns, start: string): RouteSet[] | undefined {
  const sets = new Map<string, RouteSet>();
  for (const [index, list = ["*"]] of patterns.entries())
    for (const pattern of list) sets.set(pattern, (sets.get(pattern) ?? 0n) | (1n << BigInt(index)));
  const matching = (text: string): RouteSet =>
    patternsFor(text).reduce((set, pattern) => set | (sets.get(pattern) ?? 0n), 0n);
  const listed = [...sets.keys()].filter((pattern) => pattern !== "*");
  const beginnings = [`${start}*`, ...listed.filter((pattern) => pattern.endsWith("*"))].map(matching);
  const endings = ["*", ...listed.filter((pattern) => pattern.startsWith("*"))].map(matching);
  const open = combine(beginnings, endings, (one, other) => one | other);
  return open && [...open, ...listed.filter((pattern) => !pattern.includes("*")).map(matching)];
}

/** All patterns that match a text, or that cover a pattern. The `*` of an ending stands for at least one character. */
export const patternsFor = (text: string): string[] => [
  text,
  ...Array.from({ length: text.length }, (_, at) => [`${text.slice(0, at + 1)}*`, `*${text.slice(at + 1)}`]).flat(),
];

function combine(
  some: readonly RouteSet[] | undefined,
  others: readonly RouteSet[] | undefined,
  join: (one: RouteSet, other: RouteSet) => RouteSet,
): RouteSet[] | undefined {
  if (some === undefined || others === undefined) return undefined;
  const [left, right] = [distinct(some), distinct(others)];
  if (left.length * right.length > COMBINED_CLASSES) return undefined;
  return distinct(left.flatMap((one) => right.map((other) => join(one, other))));
}

// V8 hashes only the lowest bits of a bigint, so a `Set` of these would be slow.
const distinct = (sets: readonly RouteSet[]): RouteSet[] => [
  ...new Map(sets.map((set) => [set.toString(32), set])).values(),
];
