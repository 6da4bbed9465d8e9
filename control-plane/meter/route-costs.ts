// What each route costs its origins in a period: fetches, and seconds until their headers. The figures come from the
// counters of origin/count.ts, and are stored in the rows of a meter's history. They have only names from the
// configuration, so a region outside a route's residency may keep them.
// **Decided: the cost is not computed from past requests.** Those lack background fetches, and repeat one fetch's time
// for each visitor who shared it.

import { type Measurements, parseSeriesKey, type SeriesKey } from "../../config/runtime/metrics/counters.ts";
import { MOST_ROUTES } from "../../config/schema/schema.ts";

/** One route's cost. `fills` and `timeouts` are parts of `fetches`. */
export interface RouteCost {
  readonly route: string;
  readonly fetches: number;
  readonly fills: number;
  readonly timeouts: number;
  readonly seconds: number;
}

const NO_COST = { fetches: 0, fills: 0, timeouts: 0, seconds: 0 } as const;

/** Whether a series is one of those that `routeCostsIn` reads. */
export const isRouteCost = (key: SeriesKey): boolean => key.startsWith("meridian_route_fetch");

/** The costs in a batch of counts, one for each series. */
export function routeCostsIn({ counters }: Pick<Measurements, "counters">): RouteCost[] {
  return Object.entries(counters).flatMap(([key, value]) => {
    const series = parseSeriesKey(key);
    const cost = { route: series?.labels.route ?? "", ...NO_COST };
    switch (series?.name) {
      case "meridian_route_fetches_total":
        return { ...cost, fetches: value, fills: series.labels.fill === "yes" ? value : 0 };
      case "meridian_route_fetch_timeouts_total":
        return { ...cost, timeouts: value };
      case "meridian_route_fetch_seconds_total":
        return { ...cost, seconds: value };
      default:
        return [];
    }
  });
}

/**
 * Adds up the costs of several pushes, quarters of an hour or regions, the most seconds first. If changes of the
 * configuration leave more names than `MOST_ROUTES`, the cheapest are dropped.
 */
export function sumRouteCosts(parts: readonly { readonly routeCosts?: readonly RouteCost[] | undefined }[]): {
  readonly routeCosts?: readonly RouteCost[];
} {
  const all = parts.flatMap(({ routeCosts = [] }) => routeCosts);
  const sums = [...Map.groupBy(all, ({ route }) => route).values()].map((same) => same.reduce(addCosts));
  sums.sort((a, b) => b.seconds - a.seconds || b.fetches - a.fetches || a.route.localeCompare(b.route));
  return sums.length === 0 ? {} : { routeCosts: sums.slice(0, MOST_ROUTES) };
}

const addCosts = (one: RouteCost, other: RouteCost): RouteCost => ({
  route: one.route,
  fetches: one.fetches + other.fetches,
  fills: one.fills + other.fills,
  timeouts: one.timeouts + other.timeouts,
  seconds: one.seconds + other.seconds,
});
