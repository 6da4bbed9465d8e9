// Limits of requests to an origin.

import { KiB } from "../config/runtime/units.ts";

export const ORIGIN_LIMITS = {
  /** How long the mark of a request to the site's own name is valid. If it returns to an edge, it does so at once. */
  ownFetchMillis: 60_000,
  /**
   * Parts of a site that a run of failures must cover to count as the whole origin's, and the pause that ends a run.
   */
  breakerPlaces: 3,
  breakerRunMillis: 60_000,
  /**
   * How long an answer proves that an origin works. Afterwards, a request that must not be repeated is preceded by a
   * check, if the site has other origins.
   */
  aliveMillis: 10_000,
  /** How long such a check may take: longer than a new connection to the far side of the world. */
  checkMillis: 5_000,
  /** A probe of a half-open breaker may be a long poll. After this time without its answer, another one is sent. */
  breakerProbeMillis: 2_000,
  /** The part of the turns and of the queue that one page, one client or all uploads may take. */
  largestShare: 3 / 4,
  /** Without `queueTimeoutSeconds`, waiting requests are refused once none has got a turn for this long. */
  queueStalledMillis: 10_000,
  /**
   * A round of answers, after which the concurrency limit may change: the fewest and the most answers, and the shortest
   * time. With less, one slow page or one pause would look like a slow origin.
   */
  latencyRound: 8,
  latencyRoundMost: 1_024,
  latencyRoundMillis: 250,
  /** Answers to requests that were sent among few others, with which a round is compared: enough for a mean. */
  calmAnswers: 32,
  /** An origin may be overloaded if most answers take this many times as long as those. */
  overloadSlowdown: 3,
  /** Latencies differ if one is this many times the other. */
  latencyTolerance: 2,
  /** Shorter latencies count as this one: networks and the shard's own work vary as much. */
  leastLatencyMillis: 25,
  /** How much failures and refusals increase the cost of a round: a tenth of them doubles it. */
  failureCost: 10,
  /** Rounds of slower answers before a trial with fewer requests: a burst is over by then. */
  slowRounds: 3,
  /** A trial also begins when requests have queued for this long, and this share of the turns waits for headers. */
  busyMillis: 10_000,
  busyShare: 1 / 3,
  /** How long a trial lasts, in latencies of the origin: until the other shards' trials have taken effect too. */
  trialLatencies: 2,
  /** The limit during a trial, and the smallest one; a quarter of `maxConcurrent` if that is less. */
  leastConcurrent: 4,
  /** The most that one round multiplies a lowered limit by. */
  limitGrowth: 1.5,
  /** A latency that lasts this long becomes the usual one, and a trial that did not help is not repeated sooner. */
  usualLatencyMillis: 300_000,
  /** A lowered limit is lifted after this time without requests. */
  overloadOverMillis: 3_000,
  /** A request without an answer for this long does not count against a lowered limit: it may be a long poll. */
  heldRequestMillis: 5_000,
  /** Response headers that the platform may let a Durable Object wait for at once. */
  platformConnections: 6,
  /** Requests that wait for one of them: as many as a shard has flights. */
  connectionQueue: 4_096,
  /** How long an object's calls to itself may take to show that it has more. A lease's renewal may wait as long. */
  measureMillis: 250,
  /** The pause before that is measured again, which doubles up to the second value. */
  measureAgainMillis: 1_000,
  measureAgainMostMillis: 600_000,
  /** The most retries that can accumulate: enough for a pool of stale connections, too few to add load. */
  originRetriesInStore: 10,
  /** Field lines of an origin's response. The platform allows 128 KB, including those that Meridian adds. */
  originHeaderBytes: 96 * KiB,
  /**
   * Uploads whose beginnings one origin client reads at once, in total and per client: more than a browser has
   * connections.
   */
  uploadHeads: 64,
  uploadHeadsOfClient: 16,
  /**
   * Slow responses of one origin client that continue without a turn, each on its own connection: common servers accept
   * a few hundred in all.
   */
  drippingAnswers: 256,
  /**
   * A body up to this length is read at once if it arrives within this time after its header. It would otherwise cost
   * more to pass on than to store.
   */
  earlyBodyBytes: 64 * KiB,
  earlyBodyMillis: 25,
  /** Chunk size for reading an origin's body: large for speed. Smaller chunks are kept small. */
  originReadBytes: 64 * KiB,
  /**
   * A reader that takes nothing from an origin's body for this long loses its slot: a few such readers could occupy
   * them all.
   */
  originReaderRestMillis: 500,
  /**
   * A reader that takes nothing for this long is cut off: slow clients behind full buffers pause for a minute or two.
   */
  originReaderGoneMillis: 300_000,
  /** The precision of a body's timeouts at an edge. A silent event stream wakes its isolate this often. */
  directTickMillis: 400,
  /**
   * How long an event stream may be silent; other bodies have the origin's `idleTimeoutSeconds`. Cloudflare itself
   * waits about two minutes for an origin's next byte.
   */
  eventStreamIdleMillis: 600_000,
} as const;
