// Limits of latency measurements.

import { MiB } from "../../config/runtime/units.ts";

export const LATENCY_LIMITS = {
  /** Places per measurement: a longer table is unreadable, and each place takes minutes. */
  latencyPlaces: 64,
  /**
   * The maximum number of timed requests for each place and kind of probe. At 100 ms each, they take a quarter of an
   * hour.
   */
  latencySamples: 10_000,
  /**
   * The maximum number of probes per place that imitate a visit's first request. Each needs a pause beforehand, so
   * there are just enough to compare two runs.
   */
  latencyVisits: 12,
  /** The files of a page view. Each is requested in every view, also from the origin. */
  pageFiles: 50,
  /**
   * The views per place that imitate a region's first visitor. Each spends some of the allowance for warming regions,
   * so more would measure a CDN that has stopped warming.
   */
  firstVisitors: 3,
  /** How long a probe waits for a response's head, and for the next part of its body. */
  probeTimeoutMillis: 60_000,
  /**
   * A probe reads at most this much of a body, and for at most this long, since some bodies never end. A page view
   * leaves out a file that exceeds either.
   */
  probeBodyBytes: 4 * MiB,
  probeBodyMillis: 5_000,
} as const;
