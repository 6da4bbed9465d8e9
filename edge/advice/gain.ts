// Estimates how many observed requests a remedy would have turned into hits. A cacheable URL still costs its first two
// requests, the comparisons of its visitors' cookies, and a request for each expiry. So a URL that was requested twice
// gains nothing. The estimate errs low for a site with more URLs than the meters list.

import { AGREEING_VALUES } from "../sharing/comparisons.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";

/**
 * The period that a request count represents. A count halves every ten minutes, so it holds 10 to 20 minutes' requests.
 */
const COUNTED_MILLIS = 900_000;

/** The misses that a new URL costs: a scout and a fill. */
const FIRST_MISSES = 2;

/** Misses by which the cache learns about a URL, or about a cookie. */
const LEARNING = ["new", "scout", "compared"];

/**
 * Returns `misses` plus the first requests and comparisons for the same paths. `wonBy` expects these unavoidable
 * misses, and subtracts them.
 */
export function withLearning(misses: readonly RoutedMiss[], ofRoute: readonly RoutedMiss[]): RoutedMiss[] {
  const paths = new Set(misses.map(({ path }) => path));
  const learning = ofRoute.filter(
    (one) => paths.has(one.path) && LEARNING.includes(one.miss.cause) && !misses.includes(one),
  );
  return [...misses, ...learning.map((one) => ({ ...one, hasUnclearedTraits: false }))];
}

/**
 * Estimates how many requests of these misses would become hits. `urls` says whether the URLs are already cached for
 * other visitors.
 */
export function wonBy(misses: readonly RoutedMiss[], urls: "new" | "cached", { traffic }: Evidence): number {
  const hits = misses.flatMap((one) => {
    const forecast = forecastOf(one);
    return forecast.kind === "hit" ? [{ ...one, ...forecast }] : [];
  });
  let won = 0;
  for (const same of Map.groupBy(hits, ({ key }) => key).values()) {
    const sum = (member: "requests" | "counted"): number => same.reduce((all, one) => all + one[member], 0);
    const counted = sum("counted");
    if (traffic === undefined || same.every(({ hasUnclearedTraits }) => hasUnclearedTraits)) {
      won += sum("requests");
      continue;
    }
    const observedFor = Math.min(COUNTED_MILLIS, Math.max(0, ...same.map(({ miss }) => traffic.now - miss.firstAt)));
    const usableFor = Math.min(...same.map((one) => one.usableFor));
    // With random arrivals and a lifetime L, one in (1 + rate * L) requests finds the response expired.
    const expiries = (counted * observedFor) / (observedFor + counted * usableFor);
    const compared = same.reduce((all, one) => all + (one.compares ? one.counted : 0), 0);
    const lost =
      Math.max(urls === "new" && !same[0]?.route.sameForAll ? FIRST_MISSES : 1, expiries) +
      Math.min(compared, AGREEING_VALUES);
    won += counted > lost ? sum("requests") * (1 - lost / counted) : 0;
  }
  return won;
}
