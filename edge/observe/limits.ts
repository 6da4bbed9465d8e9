// Limits of what an isolate collects about answered requests before it is recorded and sent.

export const EXPORT_LIMITS = {
  // --- recording answered requests
  /** How long they wait for others. A busy isolate answers hundreds in this time, and records them in a millisecond. */
  recordMillis: 50,
  /** Requests that wait at most, each with about a kilobyte. */
  recordedTogether: 1_000,
  /** How late a timer may be that several requests share, before another request starts a new one. */
  sharedTimerLateMillis: 1_000,

  // --- the request log and traces; each has these limits for itself
  /**
   * How long lines wait for others: a request to the receiver every five seconds for each isolate, and little to lose
   * with one.
   */
  exportGatheredMillis: 5_000,
  /** A batch of this size is sent at once. A line of the log has about 350 characters, and a trace 2,000. */
  exportBatchCharacters: 256_000,
  /** Lines that an isolate keeps until the receiver has them; beyond that, new ones are dropped. */
  exportCharacters: 768_000,
  /** How much later than its timeout a delivery may fail. After that, the platform has ended it without a result. */
  exportLateMillis: 1_000,
} as const;
