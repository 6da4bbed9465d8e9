// Names in one word why a request was not a cache hit in its region, so that misses can be counted by cause, as in
// `meridian top`. The word follows from the outcome of each cache on the way. If a response could not be stored, the
// word is that outcome's `detail`. config/runtime/explain/causes.ts has the explanation and the advice for each word.

import { HIT_OUTCOMES } from "../../config/runtime/metrics/metric-catalogue.ts";
import type { Outcome } from "../http/cache-status.ts";

/**
 * Returns the cause, or undefined for a hit. The region's own outcome is the last of `outcomes`. `hasQuery` says
 * whether the cache key's URL has a query, and `isTooLarge` whether the body is too large to store.
 */
export function causeOf(
  { outcome, by }: { readonly outcome: string; readonly by: string },
  outcomes: readonly Outcome[],
  { hasQuery, isTooLarge }: { readonly hasQuery: () => boolean; readonly isTooLarge: boolean },
): string | undefined {
  if (HIT_OUTCOMES.has(outcome)) return undefined;
  const own = outcomes.at(-1);
  // If the origin shield got no response either, the shield's outcome says why.
  const decisive = (own?.detail === "shield-error" && outcomes.at(-2)) || own;
  const detail = decisive?.detail;
  const { status = 0, reason = "other" } = decisive?.kind === "forwarded" ? decisive : {};
  // After a 5xx or a 429, the user should look at the origin's error, whatever the response says about caching.
  const isError = status >= 500 || status === 429;
  if (isError && (detail !== undefined || outcome === "bypass")) return "origin-error";
  // The first request for a URL is a scout: it goes to the origin as the visitor sent it, to see whether the response
  // is cacheable. It counts as `new` or `query`, because the advice for those causes applies.
  const isNew = detail === "scout" && reason === "uri-miss";
  if (detail !== undefined && !isNew) return detail;
  if (outcome === "bypass" || outcome === "error") return outcome;
  if (by === "shield") return "at-shield";
  if (isTooLarge) return "too-large";
  return reason === "uri-miss" ? (hasQuery() ? "query" : "new") : reason;
}

/** Why an expired response was served, as the `detail` of the cache that had it; undefined for other outcomes. */
export const staleCauseOf = (outcome: string | undefined, outcomes: readonly Outcome[] = []): string | undefined =>
  outcome === "stale" ? outcomes.findLast(({ detail }) => detail)?.detail : undefined;
