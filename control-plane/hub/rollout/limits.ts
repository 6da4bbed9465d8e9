// Limits of a rollout's canary, in which one region uses a new version before all others do.

export const ROLLOUT_LIMITS = {
  /**
   * How long one region tries a new version. The default allows for deployed request counts arriving half a minute
   * late.
   */
  canarySeconds: { min: 5, default: 60, max: 3_600 },
  /** A canary with fewer requests than this proves nothing. */
  canaryRequests: 20,
  /**
   * Without enough requests, a canary ends after this many times its duration, and the region returns to the earlier
   * version.
   */
  canaryExtensions: 3,
} as const;
