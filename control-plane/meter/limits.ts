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

/** A gauge that was not set for this long is dropped, because its shard is idle. Disk gauges last longer. */
export const GAUGE_MILLIS = 900_000;
