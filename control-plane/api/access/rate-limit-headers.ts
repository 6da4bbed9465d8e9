// The headers `RateLimit-Policy` and `RateLimit` (draft-ietf-httpapi-ratelimit-headers), from the token buckets that
// enforce the limits. A bucket's quota is its burst, and its window the time in which it fills: so a client that
// spreads its quota over the window is never refused. The draft's version of March 2025 or later has these two headers,
// in this form.

import type { Bucket, Rate } from "../../../config/runtime/time/token-bucket.ts";

/** A limit that applied to a request, and its bucket afterwards. */
export interface AppliedLimit {
  readonly name: "requests" | "purges" | "scopes" | "settling";
  readonly rate: Rate;
  readonly bucket: Bucket;
  /** How much one request or scope takes from the bucket; 1 by default. */
  readonly cost?: number;
}

/** Returns `RateLimit-Policy` and `RateLimit`, or no headers if `limits` is empty. */
export function rateLimitHeaders(limits: readonly AppliedLimit[]): Readonly<Record<string, string>> {
  if (limits.length === 0) return {};
  const policies = limits.map(({ name, rate, cost = 1 }) => {
    const quota = Math.floor(rate.burst / cost);
    return `"${name}";q=${quota};w=${Math.ceil(rate.burst / rate.perSecond)}`;
  });
  const states = limits.map(({ name, rate, bucket, cost = 1 }) => {
    // The 1e-6 absorbs floating-point errors, as in the bucket, so that the header does not understate what is left.
    const left = Math.floor(bucket.left / cost + 1e-6);
    return `"${name}";r=${left};t=${Math.ceil((rate.burst - bucket.left) / rate.perSecond)}`;
  });
  return { "ratelimit-policy": policies.join(", "), ratelimit: states.join(", ") };
}
