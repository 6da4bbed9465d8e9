// Limits of latency measurements.

import { MiB } from "../../../config/runtime/units.ts";

export const LATENCY_LIMITS = {
  /** Places per measurement: a longer table is unreadable, and each place takes minutes. */
  latencyPlaces: 64,
  /** Counted probes for each place and kind: at 100 ms each this is a quarter of an hour for one series. */
  latencySamples: 10_000,
  /** Visits from each place: the fewest that a comparison can judge. Each round of them waits for a pause. */
  latencyVisits: 12,
  /** That pause: longer than an edge's default lease. */
  visitPauseMillis: 1_100,
  /** A saved run. The largest has 64 places with three series of 10,000 times. */
  savedRunBytes: 32 * MiB,
  /** How long a probe waits for a response's head, and for the next part of its body. */
  probeTimeoutMillis: 60_000,
  /** The same for the first look at a target, which a person waits for. */
  inspectTimeoutMillis: 15_000,
  /**
   * A probe reads at most this much of a body, and for at most this long, since some bodies never end: only the head is
   * measured, and reading the rest only preserves the connection.
   */
  probeBodyBytes: 4 * MiB,
  probeBodyMillis: 5_000,
  /** The history of runs: a run from five places takes 1 KB, so this is a week of one every ten minutes. */
  historyBytes: 1 * MiB,
  /**
   * How often a measurement is repeated: a run takes seconds, and a process that waits longer than a day is better a
   * cron job.
   */
  latencyEvery: { least: 10_000, most: 86_400_000 },
  /** Connections opened to measure their phases: enough for a median, and few for a server that limits them. */
  newConnections: 10,
  /** Requests a second: one process can send so many without being late itself. */
  latencyPerSecond: 500,
  /**
   * For a fixed rate there are as many connections as requests in this time, so that an answer may take as long before
   * it holds up another request, and so that servers do not close them as idle.
   */
  latencyConnectionSeconds: 2,
  /** Connections for a fixed rate: more would be a test of how many the server accepts. */
  latencyConnections: 256,
  /**
   * Probes of Globalping for one run. Its API accepts 50 without an account, and 250 results an hour: a run uses two
   * for each probe.
   */
  globalpingProbes: 50,
  /** How long a measurement may take: probes have up to 30 s, and the API asks for at least 10 s more. */
  globalpingMillis: 60_000,
  /** The pause that the API asks for between an answer and the next request for the same measurement. */
  globalpingPauseMillis: 500,
  /** The largest answer: 50 results with 10 KB of body and their fields, several times over. */
  globalpingBytes: 8 * MiB,
} as const;
