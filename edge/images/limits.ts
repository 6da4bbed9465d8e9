// The limits of image transformations, with their reasons.
// The limits on the bill are settings (config/schema/image-schema.ts).
// An original may have `EDGE_LIMITS.entryBytes`, because it is held in memory whole.

export const IMAGE_LIMITS = {
  /**
   * The maximum number of concurrent transformations in a shard. Each holds its original in memory, and uses one of the
   * six connections that the platform allows.
   */
  atOnce: 2,
  /**
   * How long visitors wait for a rendition before they get the original. It is long enough that a stale rendition, if
   * any, is served first.
   */
  renditionTimeoutMillis: 15_000,
  /** Timeout for a transformation, including its wait in the queue. It is shorter than the request's own time limit. */
  transformMillis: 90_000,
  /**
   * The TTL of a cached note that no rendition can be made, and the browsers' maximum TTL for an original that stands
   * in.
   */
  noteSeconds: 60,
} as const;
