// Whether a fetched response must not be stored because it may be older than a purge: the purge lets its origin settle,
// or another cache answers for the origin (below). Such a response answers all requests that wait for it and
// none that arrive later. The tiers below are notified that they must not store it either: by their own clocks the
// settle time may be over, or may not have begun.

import { signOfCache } from "../../../config/runtime/sign-of-cache.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import type { PurgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Version } from "../../../control-plane/purge/settle.ts";
import { coversAll, type Vector } from "../../../control-plane/purge/vector.ts";
import type { Fields } from "../../http/fields.ts";
import { parseHttpDate } from "../../http/http-date.ts";
import { bornAt } from "../../http/terms.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";

/** How much newer than a purge another cache's hit must be: clocks differ, and `Age` is rounded down. */
export const OTHER_CACHE_MARGIN_MILLIS = 5_000;

/** Whether a response with these fields, which this answer brought or confirmed, must not be stored yet. */
export function isSettling(
  { purges }: { readonly purges: PurgeSet },
  target: PurgeTarget,
  fields: Fields,
  answer: UpstreamAnswer,
): boolean {
  if (answer.facts?.settling === true) return true;
  const version = { etag: fields.get("etag"), lastModified: parseHttpDate(fields.get("last-modified")) };
  return (
    purges.settles(target, answer.requestAt, version) !== undefined || mayPredatePurge(purges, target, answer, version)
  );
}

// Whether a response that another cache gave for the origin, such as the origin's own CDN, may be older than a purge.
// Purges do not reach that cache. Stored here, its old response would outlive the purge, even once that cache has
// dropped it. So it is treated like a response of an origin that lags (settling.ts): the requests that wait for it
// share it, and nothing is stored. **Decided: this distrust ends**, for a response whose age shows that the other cache
// fetched it after the purge, and for every response after `PURGE_LIMITS.otherCacheMillis`. A hosted site's cache may
// keep an unchanged file for months, and one purge of everything must not stop caching for so long. docs/consistency.md
// states what this assumes.

/** Whether another cache gave this answer for the origin. A shield's answers have been judged there. */
export const isFromOtherCache = ({ fields, facts, madeOf }: UpstreamAnswer): boolean =>
  (facts === undefined || madeOf === "under-way") && signOfCache(fields) !== undefined;

/** Whether another cache gave or confirmed this version, which it may have fetched before a recent purge. */
function mayPredatePurge(purges: PurgeSet, target: PurgeTarget, answer: UpstreamAnswer, version: Version): boolean {
  // mutant: another-cache-as-the-origin
  if (!isFromOtherCache(answer)) return false;
  // The response's stamp covers the purges in a gap, whose scopes and dates have not arrived yet.
  if (!coversAll(purges.vector, purges.heard)) return true;
  const purgedAt = purges.purgedAt(target, beforeAnyPurge(purges.vector), version);
  if (purgedAt === undefined) return false;
  // mutant: distrust-without-end
  if (answer.requestAt - purgedAt >= PURGE_LIMITS.otherCacheMillis) return false;
  // `Date` alone proves nothing, since many caches write the time of each hit there. Neither do several ages.
  const hasAge = /^\d+$/.test(answer.fields.get("age") ?? "");
  // An earlier `Date` shows that `Age` is too small.
  const madeAt = Math.min(bornAt(answer), parseHttpDate(answer.fields.get("date")) ?? answer.responseAt);
  // mutant: age-without-a-margin, with !hasAge || madeAt < purgedAt
  return !hasAge || madeAt - purgedAt < OTHER_CACHE_MARGIN_MILLIS;
}

/**
 * What was known before anybody purged anything: the two events with which each hub begins its log
 * (control-plane/hub/peers/joining.ts). The second purges everything if the hub cannot tell the first start of all hubs
 * from the loss of all logs. Other caches have nothing to do with that.
 */
const beforeAnyPurge = (vector: Vector): Vector =>
  Object.fromEntries(Object.entries(vector).map(([hub, counter]) => [hub, Math.min(counter, 2)]));
