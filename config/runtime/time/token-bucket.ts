// The token bucket: every rate limit of this product decides with it. A bucket starts full, fills evenly up to its
// burst, and a request is admitted if the bucket holds its cost. The functions are pure: callers keep the buckets,
// bound how many there are, and pass the time. `TokenBucket` keeps a single one. A refused request takes nothing, so
// early retries do not lengthen the wait.

import { type EpochMillis, type Seconds, seconds } from "../units.ts";

/** The capacity of a bucket, and its refill per second. Both are greater than 0. */
export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

/** The state of a token bucket: the tokens `left` at the time `at`. */
export interface Bucket {
  readonly left: number;
  readonly at: EpochMillis;
}

/** The result of `takeFrom`: whether the cost was taken, and the updated bucket. */
export interface Taken {
  readonly kind: "taken" | "refused";
  readonly bucket: Bucket;
}

/** Tolerance for rounding: without it, a client that waits exactly as long as it was told is refused again. */
const ROUNDING = 1e-9;

/**
 * Takes `cost` tokens from the bucket `before`, which is full if undefined. If the clock was set back, nothing is
 * refilled.
 */
export function takeFrom(before: Bucket | undefined, { burst, perSecond }: Rate, now: EpochMillis, cost = 1): Taken {
  const elapsed = before === undefined ? 0 : Math.max(0, now - before.at) / 1000;
  const left = before === undefined ? burst : Math.min(burst, before.left + elapsed * perSecond);
  if (left < cost - ROUNDING) return { kind: "refused", bucket: { left, at: now } };
  return { kind: "taken", bucket: { left: Math.max(0, left - cost), at: now } };
}

/**
 * How long after `bucket.at` a bucket holds `amount`, rounded up to whole seconds; at least 1, as `Retry-After: 0`
 * would invite a loop.
 */
export const secondsUntil = (bucket: Bucket, { perSecond }: Rate, amount: number): Seconds =>
  seconds(Math.max(1, Math.ceil((amount - bucket.left - ROUNDING / 2) / perSecond)));

/** One bucket, for a limit that has no key. */
export class TokenBucket {
  readonly #rate: Rate;
  #bucket: Bucket | undefined;

  constructor(rate: Rate) {
    this.#rate = rate;
  }

  /** Takes one token. False if the bucket has none. */
  take(now: EpochMillis): boolean {
    const { kind, bucket } = takeFrom(this.#bucket, this.#rate, now);
    this.#bucket = bucket;
    return kind === "taken";
  }
}
