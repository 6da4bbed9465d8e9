// Limits the scopes (URLs, tags and so on) that each token may purge: one request may contain thousands, and every hub
// and shard stores each. A token has three rate-limit buckets: for purged scopes, for scopes with `settleSeconds`, and
// for dry runs, so that a preview never blocks its purge.
// **Decided**: the buckets are in one isolate's memory, like the request rate (admission.worker.ts). They stop a
// runaway script without querying all hubs for each purge. Any excess that gets through is folded
// (../../purge/fold.ts).

import { LIMITS } from "../../../config/limits.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { type Bucket, secondsUntil, takeFrom } from "../../../config/runtime/time/token-bucket.ts";
import type { EpochMillis, Seconds } from "../../../config/runtime/units.ts";
import { type ApiProblem, problem } from "../problems.ts";
import type { AppliedLimit } from "./rate-limit-headers.ts";

/** The maximum number of API tokens whose rate-limit buckets an isolate remembers. */
const API_BUCKETS = 1_024;
/**
 * Scopes that a token may purge in a burst, and per second on average. One burst fits into a purge set without folding.
 */
export const API_SCOPE_BURST = 20_000;
export const API_SCOPES_PER_SECOND = 500;
/**
 * How many scopes (URLs, tags and so on) a token may have within their `settleSeconds` at once. A shard can track four
 * times as many.
 */
export const API_SETTLE_WINDOWS = 8_192;

const SCOPES = { burst: API_SCOPE_BURST, perSecond: API_SCOPES_PER_SECOND };
const SCOPE_RATE = `${SCOPES.burst} scopes at once and ${SCOPES.perSecond} a second`;
const SETTLES = {
  burst: API_SETTLE_WINDOWS,
  perSecond: API_SETTLE_WINDOWS / LIMITS.purgeSettleSeconds,
};

/** The result of charging a quota: success, or a 429 with `Retry-After`. `limits` are the rate limits that applied. */
export type QuotaTaken = { readonly limits: readonly AppliedLimit[] } & (
  | { readonly kind: "taken" }
  | { readonly kind: "refused"; readonly problem: ApiProblem; readonly headers: { readonly "retry-after": string } }
);

export class PurgeQuota {
  readonly #scopes = new Map<string, Bucket>();
  readonly #settles = new Map<string, Bucket>();
  readonly #dryRuns = new Map<string, Bucket>();

  /** Charges a dry run to the token's quota, because every shard searches its store for each scope. */
  takeForDryRun(token: string, scopes: number, now: EpochMillis): QuotaTaken {
    const { kind, bucket } = takeFrom(this.#dryRuns.get(token), SCOPES, now, scopes);
    const limits: AppliedLimit[] = [{ name: "scopes", rate: SCOPES, bucket }];
    if (kind === "refused") {
      return refused(`a token's dry runs may name ${SCOPE_RATE}`, secondsUntil(bucket, SCOPES, scopes), limits);
    }
    keepBucket(this.#dryRuns, token, bucket);
    return { kind: "taken", limits };
  }

  /** Charges a purge of this many scopes to the token's quota. A refused one is not charged. */
  take(token: string, scopes: number, settleSeconds: number | undefined, now: EpochMillis): QuotaTaken {
    const taken = takeFrom(this.#scopes.get(token), SCOPES, now, scopes);
    const limits: AppliedLimit[] = [{ name: "scopes", rate: SCOPES, bucket: taken.bucket }];
    if (taken.kind === "refused") {
      return refused(
        `a token may purge ${SCOPE_RATE}; a prefix or a host covers many URLs with one scope`,
        secondsUntil(taken.bucket, SCOPES, scopes),
        limits,
      );
    }
    if (settleSeconds !== undefined && settleSeconds > 0) {
      const settling = takeFrom(this.#settles.get(token), SETTLES, now, scopes);
      limits.push({ name: "settling", rate: SETTLES, bucket: settling.bucket });
      if (settling.kind === "refused") {
        const max = `${API_SETTLE_WINDOWS} scopes within ${LIMITS.purgeSettleSeconds} s`;
        return refused(
          `a token may have ${max} settling; purge a prefix or a host, or omit settleSeconds`,
          secondsUntil(settling.bucket, SETTLES, scopes),
          limits,
        );
      }
      keepBucket(this.#settles, token, settling.bucket);
    }
    keepBucket(this.#scopes, token, taken.bucket);
    return { kind: "taken", limits };
  }
}

/** Stores a token's rate-limit bucket, evicting the least recently used. An evicted bucket starts full again. */
export const keepBucket = (buckets: Map<string, Bucket>, name: string, bucket: Bucket): void =>
  setLatest(buckets, name, bucket, API_BUCKETS);

const refused = (detail: string, retryAfter: Seconds, limits: readonly AppliedLimit[]): QuotaTaken => ({
  kind: "refused",
  limits,
  problem: problem("too-many-requests", `${detail}; retry in ${retryAfter} s`),
  headers: { "retry-after": String(retryAfter) },
});
