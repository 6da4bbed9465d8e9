// Limits of the control API.

export const API_LIMITS = {
  /** How long the API waits for a hub, beyond the command's own wait, before it tries another region's. */
  hubResponseMillis: 5_000,
  /**
   * How long a purge's response may wait for the meters, to warn if they have never seen a tag. It allows a round trip
   * to the farthest region. The purge itself does not wait.
   */
  tagWarningMillis: 400,
  /**
   * How long an isolate caches the list of tokens that were created at run time. A revocation takes effect this long
   * after the hubs know it.
   */
  tokenListMillis: 1_000,
  /** How long a token that is created at run time is valid by default. */
  tokenSecondsDefault: 90 * 86_400,
  /**
   * Requests that a token may make per second on average, per isolate: an open dashboard makes two or three a second.
   */
  apiRequestsPerSecond: 50,
} as const;
