// An index of the routes that may concern the same request, also by a final slash. Comparing every pair of patterns
// would take most of a second for 256 routes, and a hub grants no lease meanwhile. Each pattern is reduced to a stem, and
// two patterns can only overlap if one stem begins with the other. Invariant: no such route is left out.

import type { Route } from "../schema/schema.ts";
import { foldedPathsOf } from "./folded-patterns.ts";

/** The routes that have one stem. */
type Group = ReadonlySet<Route>;

/** Returns a function that finds a route's neighbours, by their paths or by their hosts, whichever are fewer. */
export function neighboursAmong(routes: readonly Route[]): (route: Route) => ReadonlySet<Route> {
  const [byPath, byHost] = [relatedGroups(routes, pathStemsOf), relatedGroups(routes, hostStemsOf)];
  const all = new Set(routes);
  return (route) => {
    const [ofPaths, ofHosts] = [[...(byPath.get(route) ?? [])], [...(byHost.get(route) ?? [])]];
    const groups = sizeOf(ofPaths) < sizeOf(ofHosts) ? ofPaths : ofHosts;
    return sizeOf(groups) >= all.size ? all : new Set(groups.flatMap((group) => [...group]));
  };
}

const sizeOf = (groups: readonly Group[]): number => groups.reduce((sum, { size }) => sum + size, 0);

/** The stem of `/admin/*` is `/admin`, and that of `*.jpg` is empty. */
const pathStemsOf = (route: Route): string[] =>
  foldedPathsOf(route).map((path) => (path.startsWith("*") ? "" : path.replace(/\/?\*?$/, "")));

/** A host's stem is read from its end: that of `*.shop.example` is `example.shop`. */
const hostStemsOf = ({ match: { hosts = ["*"] } }: Route): string[] =>
  hosts.map((host) => {
    const labels = host.toLowerCase().split(".").reverse();
    const wildcard = labels.findIndex((label) => label.includes("*"));
    return (wildcard < 0 ? labels : labels.slice(0, wildcard)).join(".");
  });

/** For each route, the groups whose stem begins with one of its own, or is the beginning of one. */
function relatedGroups(routes: readonly Route[], stemsOf: (route: Route) => string[]): Map<Route, Set<Group>> {
  const groups = new Map<string, Set<Route>>();
  for (const route of routes)
    for (const stem of stemsOf(route)) groups.getOrInsertComputed(stem, () => new Set()).add(route);
  const related = new Map(routes.map((route) => [route, new Set<Group>()]));
  const relate = (group: Group, to: Group): void => {
    for (const route of group) related.get(route)?.add(to);
  };
  // Every stem begins with the empty one, so its routes are related to all in one step.
  const everyRoute: Group = new Set(routes);
  const stemless = groups.get("") ?? new Set();
  groups.delete("");
  relate(stemless, everyRoute);
  relate(everyRoute, stemless);
  // Sorting puts a stem directly before all that begin with it.
  let enclosing: string[] = [];
  for (const stem of [...groups.keys()].sort()) {
    enclosing = [...enclosing.filter((shorter) => stem.startsWith(shorter)), stem];
    for (const shorter of enclosing) {
      const [outer, inner] = [groups.get(shorter) as Group, groups.get(stem) as Group];
      relate(inner, outer);
      relate(outer, inner);
    }
  }
  return related;
}
