// When a call to the control API is repeated, and after which pause. The published client, the command line and the
// relay all go by this. A purge has an idempotency key, so repeating it is always safe.

import { isDaily, type PlanLimit } from "../../config/runtime/platform/plan-limits.ts";
import { CLIENT_LIMITS } from "./limits.ts";

/** The statuses of transient errors: a rate limit, and nodes that cannot be reached. */
const PASSING: readonly number[] = [429, 502, 503, 504];

/** An attempt that has failed. It has no status if no response arrived. */
export interface FailedAttempt {
  readonly status?: number | undefined;
  readonly retryAfterMillis?: number | undefined;
  readonly diversion?: { readonly limit?: PlanLimit } | undefined;
}

/**
 * Whether to retry a call after `failures` consecutive failures. The relay does not use this limit: it never gives up,
 * because nobody else would purge.
 */
export const mayRetry = ({ status, retryAfterMillis = 0, diversion }: FailedAttempt, failures: number): boolean =>
  (status === undefined || PASSING.includes(status)) &&
  !isDaily(diversion?.limit) &&
  retryAfterMillis <= CLIENT_LIMITS.clientRetryAfterMillis &&
  failures < CLIENT_LIMITS.clientAttempts;

/**
 * The pause before a retry, in milliseconds. Half of it is scaled by `random`, from 0 to 1, so that clients do not all
 * retry together.
 */
export function pauseAfter({ retryAfterMillis = 0 }: FailedAttempt, failures: number, random: number): number {
  const own = Math.min(CLIENT_LIMITS.clientLongestPauseMillis, CLIENT_LIMITS.clientPauseMillis * 2 ** (failures - 1));
  return Math.max(own * (0.5 + random / 2), Math.min(retryAfterMillis, CLIENT_LIMITS.clientLongestRetryAfterMillis));
}
