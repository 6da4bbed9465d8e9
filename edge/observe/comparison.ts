// What a comparison adds to the list of cookies in `meridian top`. Only the names of cookies are counted, never their
// values. A comparison cannot tell which of a visitor's cookies made a difference, so its verdict counts for each.

import { addTop, cookieEntry, type Tops } from "../../config/runtime/metrics/tops.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** Cookies of one request or response that are counted. Clients can invent any number; real ones send a few dozen. */
export const COUNTED_COOKIES = 64;

/** A client's request that went to the origin because of unknown cookies, and how its comparison ended. */
export type CookieComparison = {
  readonly route: string;
  /** The names that were not cleared for the URL, without "=". */
  readonly cookies: readonly string[];
  /** `different` includes a private answer. `unknown`: no content could be compared. */
  readonly verdict: "same" | "different" | "unknown";
};

/** Counts the verdict once for each of the cookies. In place. */
export function addComparison(tops: Tops, { route, cookies, verdict }: CookieComparison): void {
  const counts = { requests: 1, causes: { [verdict]: 1 }, before: 0 };
  for (const name of [...new Set(cookies)].slice(0, COUNTED_COOKIES))
    addTop(tops, "cookies", cookieEntry(route, name), counts, EDGE_LIMITS.topNames);
}
