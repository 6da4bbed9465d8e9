// Limits of a rollout's trial, in which one region uses a new version before all others do.

export const ROLLOUT_LIMITS = {
  /** How long a region tries a version by default. In a deployment, counts arrive half a minute late. */
  trialSeconds: { least: 5, default: 60, most: 3_600 },
  /** A trial with fewer requests than this proves nothing. */
  trialRequests: 20,
  /**
   * Without enough requests, a trial ends after this many times its duration, and the region returns to the earlier
   * version.
   */
  trialExtensions: 3,
  /**
   * How long after that any hub ends the trial, if the region has reported no result: long enough for its hub to
   * restart.
   */
  trialLostMillis: 30_000,
  /** The fewest errors that can end a trial: a few always occur. */
  trialErrors: 5,
  /** How much the share of errors may rise: to twice the usual share, plus this. */
  trialErrorShare: 0.02,
  /**
   * How late the regions' counts may be, in a deployment and in the local run: until then, they may be of requests from
   * before the trial.
   */
  countsLateMillis: 30_000,
  countsLateLocalMillis: 5_000,
  /** The pause between two looks at the regions' counts. */
  trialLookMillis: 1_000,
  /** Activations that the history lists, newest first. */
  activationsListed: 50,
  /** URLs that one preview compares: each is explained twice. */
  previewUrls: 200,
} as const;
