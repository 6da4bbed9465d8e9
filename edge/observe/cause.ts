// Why a region's store did not answer a request, as one word. Reasons for not storing a response are the words that
// `Cache-Status` has as `detail`. The control API explains each word and says what to do
// (config/runtime/causes.ts).

import { HIT_OUTCOMES } from "../../config/runtime/metrics/metric-catalogue.ts";
import { isCollapsedAtEdge } from "../http/cache-status.ts";

/**
 * Undefined if the store has answered. `members`: of `Cache-Status`, the region's own last. `hasQuery`: whether the URL
 * in the cache key has a query. `isTooLarge`: whether the response is too large to be stored.
 */
export function causeOf(
  { outcome, by }: { readonly outcome: string; readonly by: string },
  members: readonly string[],
  { hasQuery, isTooLarge }: { readonly hasQuery: () => boolean; readonly isTooLarge: boolean },
): string | undefined {
  if (HIT_OUTCOMES.has(outcome)) return undefined;
  if (isCollapsedAtEdge(members)) return causeOf({ outcome, by }, members.slice(0, -1), { hasQuery, isTooLarge });
  const own = members.at(-1) ?? "";
  // The shield got no response either, and its own member says why.
  const member = (detailOf(own) === "shield-error" && members.at(-2)) || own;
  const detail = detailOf(member);
  // Whatever such a response says of its storage, the origin's error is what to look at.
  if ((detail !== undefined || outcome === "bypass") && /;fwd-status=5\d\d/.test(member)) return "origin-error";
  // A scout is how a new URL is fetched. If there are many, the remedy is that for new URLs or queries.
  const isNew = detail === "scout" && member.includes(";fwd=uri-miss");
  if (detail !== undefined && !isNew) return detail;
  if (outcome === "bypass" || outcome === "error") return outcome;
  if (by === "shield") return "at-shield";
  if (isTooLarge) return "too-large";
  const reason = /;fwd=([\w-]+)/.exec(member)?.[1] ?? "other";
  return reason === "uri-miss" ? (hasQuery() ? "query" : "new") : reason;
}

const detailOf = (member: string): string | undefined => /;detail="?([\w-]+)/.exec(member)?.[1];
