// Limits of a region's meter.

export const METER_LIMITS = {
  /** Isolates whose last push a meter remembers; the least recent is forgotten first. */
  meterSources: 1_024,
  /** Timeout for a shard's counts. A shard that misses it pushes them with a later request. */
  collectTimeoutMillis: 1_000,
} as const;
