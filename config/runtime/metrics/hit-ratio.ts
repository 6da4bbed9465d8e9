// The hit ratio of every screen: hits over the requests that a cache could have served. It excludes the requests that
// Meridian blocks, and those to which a rule responds: redirects and CORS preflights. Meridian's own errors count as
// misses, because an outage would otherwise look healthy.
// Invariant: a ratio is between 0 and 1, or absent.
// The ratio describes the visitor's own region. A response from a shield elsewhere or from a key's earlier owner is a
// miss, and so is a partly cached file. The origin may have seen none of them.

import { type EndingCounts, endingOf } from "./endings.ts";

export interface HitCounts {
  readonly requests: number;
  readonly hits: number;
  /** The part of `requests` that no cache could have served. Stored counts of releases up to 0.22 lack it. */
  readonly excluded?: number | undefined;
}

/** The number of blocked and redirected requests, which the hit ratio excludes. */
export const excludedIn = ({ blocked = 0, redirected = 0 }: EndingCounts = {}): number => blocked + redirected;

interface CountedResponse {
  readonly status: number;
  /** Undefined for an error, which counts as a miss. */
  readonly answered: { readonly by: string; readonly outcome: string } | undefined;
}

/** Whether the hit ratio excludes a response. */
export function isExcluded({ status, answered }: CountedResponse): boolean {
  if (answered === undefined) return false;
  const ending = endingOf({ tier: answered.by, outcome: answered.outcome, status: `${Math.floor(status / 100)}xx` });
  return excludedIn({ [ending]: 1 }) > 0;
}

/** Wraps the number of requests that the hit ratio excludes, for spreading into an object. Zero gives `{}`. */
export const excludedMember = (excluded = 0): { readonly excluded?: number } => (excluded > 0 ? { excluded } : {});

/**
 * The divisor of the hit ratio: the requests that a cache could have served. It is at least `hits`, because an edge may
 * report `excluded` before the matching `requests`.
 */
export const eligibleOf = ({ requests, hits, excluded = 0 }: HitCounts): number => Math.max(hits, requests - excluded);

/** The hit ratio, from 0 to 1; null without a request that a cache could have served. */
export const hitRatioOf = (counts: HitCounts): number | null =>
  eligibleOf(counts) > 0 ? counts.hits / eligibleOf(counts) : null;

/**
 * The hit ratio of a row of `GET /v1/top`; null if all its requests are excluded. The row's own `hitRatio` is a number
 * even then.
 */
export const listedRatioOf = (row: Omit<HitCounts, "hits"> & { readonly hitRatio: number }): number | null =>
  row.requests > (row.excluded ?? 0) ? row.hitRatio : null;

/**
 * The main cause of the misses in a row of `GET /v1/top`. Causes that the hit ratio excludes, such as redirects, count
 * only if the row has no other requests.
 */
export const listedCauseOf = <Cause extends { readonly excluded?: true | undefined }>(
  row: Omit<HitCounts, "hits"> & { readonly causes: readonly Cause[] },
): Cause | undefined => row.causes.find(({ excluded }) => !excluded || row.excluded === row.requests);
