// Limits of the published client.

export const CLIENT_LIMITS = {
  /**
   * The maximum number of attempts for one call. A restart of the API or a lost connection rarely costs more than one.
   */
  clientAttempts: 4,
  /** The pause before the second attempt; it doubles for each one after that, and half of it is random. */
  clientPauseMillis: 500,
  /** The cap on the doubling pause between attempts. Only the relay retries often enough to reach it. */
  clientLongestPauseMillis: 10_000,
  /** The longest `Retry-After` that `meridian relay` obeys when it forwards purges. */
  clientLongestRetryAfterMillis: 60_000,
  /** The longest `Retry-After` that a call waits for. Beyond it, the caller decides. */
  clientRetryAfterMillis: 30_000,
  /** The timeout for a response. A purge adds its `timeoutSeconds` to this. */
  clientResponseMillis: 15_000,
  /** Timeout for a prefetch, which the API ends after four minutes. */
  clientPrefetchMillis: 300_000,
  /** Timeout for a refill, which the API ends after a minute. */
  clientRefillMillis: 90_000,
  /**
   * The extra wait for a purge that edges' long leases still delay, unless the caller set `timeoutSeconds`. The API
   * allows no longer wait.
   */
  clientEdgeLeasesSeconds: 60,
  /** How long a site's request waits for its purge. A purge is usually complete within 2.5 seconds. */
  sitePurgeWaitMillis: 3_000,
  /** The pause before a site repeats a purge that failed in all attempts. */
  sitePurgeRetryMillis: 15_000,
  /** The maximum length of a Next.js tag, which is the API's limit. A longer tag is truncated, and so matches more. */
  nextTagCharacters: 1_024,
  /**
   * The maximum length of a page's tag header: nginx accepts 4 KiB of headers. A page with more gets the catch-all tag
   * `next-any` instead.
   */
  nextTagHeaderCharacters: 2_048,
} as const;
