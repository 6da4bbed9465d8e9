// Limits of the control API.

export const API_LIMITS = {
  // --- the control API
  /** How long the API waits for a hub, beyond the command's own wait, before it tries another region's. */
  hubResponseMillis: 5_000,
  /**
   * How long after its start a purge by tag waits for meters, while none of them knows of tags: a round trip to the
   * farthest region. Only the response waits.
   */
  tagWarningMillis: 400,
  /**
   * How long an isolate uses the list of tokens that were created at run time: a revocation holds this much after the
   * hubs know it.
   */
  tokenListMillis: 1_000,
  /** How long a token that is created at run time is valid by default. */
  tokenSecondsDefault: 90 * 86_400,
  /** Requests that a token may make per second on average, per isolate: a dashboard makes two. */
  apiRequestsPerSecond: 50,
} as const;
