// Keeps pages that were seen to be unsafe from `ttl.pageSeconds`, by a route before theirs without that lifetime. Carts
// and accounts need none: they stay out by their cookies and names, and so do forms with tokens.

import type { AdviceStep } from "../../config/runtime/advice.ts";
import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasUnsharedName } from "../http/unshared-paths.ts";
import { type Evidence, routeOf } from "./evidence.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isHtml } from "./miss.ts";
import { coveringMask, isWithin, matcherOf } from "./patterns.ts";
import { additionSteps, freeName } from "./route-steps.ts";

/** The step that keeps unsafe pages from the lifetime of `route`. `ofRoute`: all its misses. Undefined if it is invalid. */
export function exceptionSteps(
  route: Route,
  ofRoute: readonly RoutedMiss[],
  { routes, hazards }: Evidence,
  names: Set<string>,
): AdviceStep[] | undefined {
  const written = hazards
    .filter(({ kind, url }) => ["write", "create", "editor"].includes(kind) && routeOf(routes, url) === route)
    .flatMap(({ kind, url }) => {
      const { path } = partsOfUrl(url);
      const hasItems = kind !== "editor" && !/\/$|\.php$/.test(path) && isWithin(`${path}/*`, route);
      return path.includes("*") ? [] : hasItems ? [path, `${path}/*`] : [path];
    });
  const isWritten = matcherOf(written);
  const seen = ofRoute
    .filter(({ miss, unshared }) => isHtml(miss) && unshared !== undefined && unshared !== "token")
    .flatMap(({ path }) => (isWritten(path) || path.includes("*") ? [] : path));
  const paths = [...new Set([...written, ...seen].map(coveringMask))].filter((path) => !hasUnsharedName(path));
  if (paths.length === 0) return [];
  const name = freeName("uncached", names);
  names.add(name);
  return additionSteps(route, { ...route, name, match: { ...route.match, paths, methods: ["GET"] } });
}
