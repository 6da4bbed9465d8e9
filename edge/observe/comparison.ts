// What a comparison adds to the list of cookies in `meridian top`. Only the names of cookies are counted, never their
// values. A comparison cannot tell which of a visitor's cookies made a difference, so its verdict counts for each.

import type { TopCounts } from "../../config/runtime/metrics/push-schemas.ts";
import { addTop, type CookieCount, cookieEntry, type Tops } from "../../config/runtime/metrics/tops.ts";
import { hasLoginName } from "../advice/miss.ts";
import { EDGE_LIMITS } from "../limits.ts";

/**
 * The maximum number of cookies counted for one request or response. Clients can invent any number; real ones send a
 * few dozen.
 */
export const COUNTED_COOKIES = 64;

/** A client's request that went to the origin because of unknown cookies, and how its comparison ended. */
export type CookieComparison = {
  readonly route: string;
  /** The names, without "=", of the request's cookies that were not cleared for the URL. */
  readonly cookies: readonly string[];
  /**
   * Whether the visitor's response equalled the shared one. A private response counts as `different`. `unknown`:
   * nothing could be compared.
   */
  readonly verdict: "same" | "different" | "unknown";
};

/** Adds the comparison's verdict to `tops`, once for each of its cookies. */
export function addComparison(tops: Tops, { route, cookies, verdict }: CookieComparison): void {
  addCookies(tops, "cookies", route, cookies, (name) => {
    const causes: Partial<Record<CookieCount, number>> = { [verdict]: 1 };
    if (hasLoginName(name)) causes["login-name"] = 1;
    return { requests: 1, causes, before: 0 };
  });
}

/** Adds the cookies of one request or response to a list, each name once. In place. */
export function addCookies(
  tops: Tops,
  list: "cookies" | "setCookies",
  route: string,
  names: readonly string[],
  countsOf: (name: string) => TopCounts,
): void {
  for (const name of [...new Set(names)].slice(0, COUNTED_COOKIES))
    addTop(tops, list, cookieEntry(route, name), countsOf(name), EDGE_LIMITS.topNames);
}
