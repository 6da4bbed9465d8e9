// Names in one word why a request was not a cache hit in its region, so that misses can be counted by cause, as in
// `meridian top`. The word is derived from the response's `Cache-Status` header, in which each cache on the way has one
// member. If a response could not be stored, the word is that member's `detail`. config/runtime/explain/causes.ts has the
// explanation and the advice that the control API gives users for each word.

import { HIT_OUTCOMES } from "../../config/runtime/metrics/metric-catalogue.ts";
import { isCollapsedAtEdge } from "../http/cache-status.ts";

/**
 * Returns the cause, or undefined for a hit. `members` are those of `Cache-Status`, with the region's own last.
 * `hasQuery` says whether the cache key's URL has a query, and `isTooLarge` whether the body is too large to store.
 */
export function causeOf(
  { outcome, by }: { readonly outcome: string; readonly by: string },
  members: readonly string[],
  { hasQuery, isTooLarge }: { readonly hasQuery: () => boolean; readonly isTooLarge: boolean },
): string | undefined {
  if (HIT_OUTCOMES.has(outcome)) return undefined;
  if (isCollapsedAtEdge(members)) return causeOf({ outcome, by }, members.slice(0, -1), { hasQuery, isTooLarge });
  const own = members.at(-1) ?? "";
  // If the origin shield got no response either, the shield's member says why.
  const member = (detailOf(own) === "shield-error" && members.at(-2)) || own;
  const detail = detailOf(member);
  // After a 5xx or a 429, the user should look at the origin's error, whatever the response says about caching.
  if ((detail !== undefined || outcome === "bypass") && /;fwd-status=(?:5\d\d|429)/.test(member)) return "origin-error";
  // The first request for a URL is a scout: it goes to the origin as the visitor sent it, to see whether the response
  // is cacheable. It counts as `new` or `query`, because the advice for those causes applies.
  const isNew = detail === "scout" && member.includes(";fwd=uri-miss");
  if (detail !== undefined && !isNew) return detail;
  if (outcome === "bypass" || outcome === "error") return outcome;
  if (by === "shield") return "at-shield";
  if (isTooLarge) return "too-large";
  const reason = /;fwd=([\w-]+)/.exec(member)?.[1] ?? "other";
  return reason === "uri-miss" ? (hasQuery() ? "query" : "new") : reason;
}

/** Why an expired response was served, as the `detail` of the cache that had it; undefined for other outcomes. */
export const staleCauseOf = (outcome: string | undefined, members: readonly string[] = []): string | undefined =>
  outcome === "stale" ? members.map(detailOf).findLast(Boolean) : undefined;

const detailOf = (member: string): string | undefined => /;detail="?([\w-]+)/.exec(member)?.[1];
