// The route for all that browsers open as pages. It is chosen by Accept, so it covers pages that nobody has requested
// yet, and leaves scripts and monitors alone. Carts and accounts stay out by their cookies, and `ttl.pageSeconds` leaves
// out forms with tokens. Paths that were seen to be unsafe get a route before it, without the lifetime.

import type { AdviceStep } from "../../config/runtime/advice.ts";
import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasUnsharedName } from "../http/unshared-paths.ts";
import { type Evidence, FOR_PAGES, routeOf } from "./evidence.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isOpenedPage } from "./miss.ts";
import { isWithin, matcherOf } from "./patterns.ts";
import { additionSteps, freeName } from "./route-steps.ts";

/** `changed` for all pages of its route. Writes are left to later routes, among which is the editors'. */
export const pagesRoute = (changed: Route, names: ReadonlySet<string>): Route => ({
  ...changed,
  name: freeName("pages", names),
  match: { ...changed.match, methods: ["GET"], when: FOR_PAGES },
});

/** The step that keeps unsafe pages from that route. `ofRoute`: all misses of `route`. Undefined if it is invalid. */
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
    .filter(({ miss, unshared }) => isOpenedPage(miss) && unshared !== undefined && unshared !== "token")
    .flatMap(({ path }) => (isWritten(path) || path.includes("*") ? [] : path));
  const paths = [...new Set([...written, ...seen])].filter((path) => !hasUnsharedName(path));
  if (paths.length === 0) return [];
  const name = freeName("uncached", names);
  names.add(name);
  return additionSteps(route, { ...route, name, match: { ...route.match, paths, methods: ["GET"], when: FOR_PAGES } });
}
