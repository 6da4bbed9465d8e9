// Limits of the control API.

import { MiB } from "../../config/runtime/units.ts";

export const API_LIMITS = {
  // --- prefetching
  /**
   * Concurrent visits, if the origin allows as many: an invocation waits for six answers, and clients have priority.
   */
  prefetchConcurrency: 4,

  // --- the control API
  /** A request body to the API: 5,000 scopes of usual length. */
  apiBodyBytes: 1 * MiB,
  /** One with routes and origins: the largest version, with indentation or escaped accents, and a preview's URLs. */
  apiSettingsBodyBytes: 8 * MiB,
  /**
   * How much of a larger body is read and discarded, so that its sender receives the error: far more than a mistake
   * has.
   */
  apiDrainedBytes: 16 * MiB,
  /** Characters of a purge's `reason`, and of an `idempotencyKey`: every hub's log stores both. */
  reasonCharacters: 500,
  idempotencyKeyCharacters: 128,
  /** How long the API waits for a hub, beyond the command's own wait, before it tries another region's. */
  hubAnswerMillis: 5_000,
  /**
   * How long after its start a purge by tag waits for meters, while none of them knows of tags: a round trip to the
   * farthest region. Only the answer waits.
   */
  tagWarningMillis: 400,
  /** The timeout for one node in a diagnosis. The node may have to start before it computes. */
  diagnosisMillis: 5_000,
  /** Characters of the request fields for an explanation: far more than those that select a response. */
  explainedFieldCharacters: 4_096,
  /**
   * Names in each list of what is requested most, and among how many the lowest hit ratio is searched: rare ones do not
   * matter.
   */
  shownTops: 20,
  comparedTops: 50,
  /** How often a listener's stream asks each region's meter for requests. */
  tailPauseMillis: 1_000,
  /** Timeout for a meter's answer, in which it may also tell its shards. */
  tailTimeoutMillis: 3_000,
  /** After so long without a line a stream sends one anyway, which shows whether its client is still there. */
  tailQuietMillis: 5_000,
  /**
   * How long a stream lasts: nine regions then take half of the requests that the platform allows one request to make.
   */
  tailMillis: 540_000,
  /** The maximum age of a cached health answer: it is public, and must not cost the hub a request each time. */
  healthMillis: 1_000,
  /** Tokens in the secret API_TOKENS, and hosts of one: each request is compared with all of them. */
  apiTokens: 256,
  tokenHosts: 256,
  /**
   * How long an isolate uses the list of tokens that were created at run time: a revocation holds this much after the
   * hubs know it.
   */
  tokenListMillis: 1_000,
  /** How long a token that is created at run time may be valid, at least, by default and at most. */
  tokenSecondsLeast: 60,
  tokenSecondsDefault: 90 * 86_400,
  tokenSecondsMost: 366 * 86_400,
  /** How long an earlier secret may remain valid beside the one that replaces it. */
  tokenOverlapSeconds: 30 * 86_400,
  /**
   * Hosts, prefixes and tags of such a token, and characters of them together: hubs send all tokens to each other and
   * to isolates.
   */
  createdTokenLimits: 64,
  createdTokenCharacters: 4_096,
  /** Rate limits that an isolate remembers, by the names of tokens. */
  apiBuckets: 1_024,
  /**
   * Requests that a token may make in a burst, and per second on average, per isolate: a dashboard makes two a second.
   */
  apiRequestBurst: 300,
  apiRequestsPerSecond: 50,
  /** How many purges count as one request: a shop that imports prices purges hundreds of times a second. */
  apiPurgesPerRequest: 10,
  /**
   * Scopes that a token may purge in a burst, and per second on average: a burst is less than a purge set keeps apart.
   */
  apiScopeBurst: 20_000,
  apiScopesPerSecond: 500,
  /** A token's scopes that may settle at once: a quarter of the windows that a shard keeps apart. */
  apiSettleWindows: 8_192,
} as const;
