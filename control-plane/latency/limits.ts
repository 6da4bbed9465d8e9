// Limits of latency measurements.

import { MiB } from "../../config/runtime/units.ts";

export const LATENCY_LIMITS = {
  /** Places per measurement: a longer table is unreadable, and each place takes minutes. */
  latencyPlaces: 64,
  /** Counted probes for each place and kind: at 100 ms each this is a quarter of an hour for one series. */
  latencySamples: 10_000,
  /**
   * The most `first` probes from each place. It is the fewest that a comparison can evaluate, since each round of them
   * needs a pause.
   */
  latencyVisits: 12,
  /** How long a probe waits for a response's head, and for the next part of its body. */
  probeTimeoutMillis: 60_000,
  /**
   * A probe reads at most this much of a body, and for at most this long, since some bodies never end: only the head is
   * measured, and reading the rest only preserves the connection.
   */
  probeBodyBytes: 4 * MiB,
  probeBodyMillis: 5_000,
} as const;
