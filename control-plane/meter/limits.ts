// Limits of a region's meter.

export const METER_LIMITS = {
  /**
   * The maximum number of isolates whose last batch of counts a meter remembers, to detect duplicates. The least recent
   * is forgotten first.
   */
  meterSources: 1_024,
  /** The timeout for collecting a shard's counts. A shard that misses it sends them after a later request. */
  collectTimeoutMillis: 1_000,
} as const;
