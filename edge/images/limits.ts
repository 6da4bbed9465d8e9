// The limits of image transformations, with their reasons.
// The limits on the bill are settings (config/schema/image-schema.ts).
// An original may have `EDGE_LIMITS.entryBytes`, because it is held in memory whole.

/** See each member. */
export const IMAGE_LIMITS = {
  /** Transformations of one shard at a time. Each holds its original, and one of the shard's six connections. */
  atOnce: 2,
  /**
   * Visitors then get the original. It outlasts the wait after which a stale rendition is served because the origin is
   * slow.
   */
  renditionTimeoutMillis: 15_000,
  /** A transformation is then given up, including the wait for its turn. It ends before its request's budget. */
  transformMillis: 90_000,
  /** For how long caches note that there is no rendition, and browsers cache the original in its place. */
  noteSeconds: 60,
} as const;
