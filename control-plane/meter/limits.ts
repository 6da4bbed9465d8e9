// Limits of a region's meter.

import { KiB } from "../../config/runtime/units.ts";

export const METER_LIMITS = {
  /** Series in one meter: as many as fit into one stored value of 2 MB, with room to spare. */
  meterSeries: 4_096,
  /** A push to a meter: 1,024 series of usual length. */
  meterPushBytes: 256 * KiB,
  /** Isolates whose last push a meter remembers; the least recent is forgotten first. */
  meterSources: 1_024,
  /** Timeout for a shard's counts. A shard that misses it pushes them with a later request. */
  collectTimeoutMillis: 1_000,
  /** How often the counts of what is requested most are halved: the lists show the last ten to twenty minutes. */
  topsHalvedMillis: 600_000,
  /** Responses of edges that a meter remembers, of each kind (5xx, 4xx, others): about 700 bytes each. */
  edgeResponses: 128,
  /** Requests that a meter keeps for `meridian tail`, a second's worth: about 300 bytes each. */
  tailLines: 1_024,
  /**
   * Requests that all edges of a region may report each second, and in how many messages: a fifth of what an object can
   * take.
   */
  tailLinesPerSecond: 400,
  tailReportsPerSecond: 200,
  /** Listeners that a meter remembers: many more than a team has. */
  listeners: 64,
  /**
   * Characters of the listeners' filters that edges apply. Each response of a shard carries them in its header. If they
   * are longer, edges report requests of all kinds, and only the meter applies the filters.
   */
  tailFilterCharacters: 2_048,
  /** A listener that has not asked for this long is gone, and so is an edge that has not reported. */
  listenerMillis: 10_000,
  /** How often shards are told of listeners. They forget them after three times as long. */
  watchRenewedMillis: 5_000,
  /** Timeout for telling a shard. One that misses it hears of the listeners the next time. */
  watchTimeoutMillis: 1_000,
  /**
   * Purges accepted within this time count for the metric of the slowest completion: several scrapes show each of them.
   */
  completionMillis: 300_000,
  /**
   * Series in one message to a collector of OpenTelemetry: about 300 KB before compression. Collectors accept 20 MB by
   * default.
   */
  exportedPoints: 1_000,
  /** A gauge that was not set for this long is not reported: its shard is idle. */
  gaugeMillis: 900_000,
} as const;
