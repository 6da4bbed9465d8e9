// Limits that several areas share, and those of the configuration itself. Everything that can grow (a queue, map,
// body, retry, loop or fan-out) has a limit, with its unit in its name and its reason next to it. Values that a user
// may want to change are in the configuration instead. docs/limits.md lists the limits that users can meet.

import { KiB, MiB } from "./runtime/units.ts";

export const LIMITS = {
  // --- the memory of an isolate (memory-budget.ts)
  /** The budget: with less, the largest response would not fit. The most is 82 % of what the platform allows. */
  memoryMiB: { least: 48, default: 96, most: 100 },
  /**
   * The shares that do not depend on it. With smaller ones, more would be invalidated than was purged, and rates would
   * be forgotten. An empty shard takes 7 KB, and a region has at most 256.
   */
  memoryFixed: { purges: 16 * MiB, copies: 8 * MiB, leases: 2 * MiB, rates: 4 * MiB, shards: 2 * MiB },
  /** How the rest is divided. Most is for stored responses, because they save origin requests. */
  memoryParts: { entries: 5 / 8, flights: 2 / 8, encoders: 1 / 8 },
  /** Texts that a memoized function remembers, and their length: more names than a site's visitors send, in 100 KB. */
  memoizedTexts: 512,
  memoizedCharacters: 64,

  // --- between processes
  /** Maximum age of a peer's signature: generous to a busy machine, short for a stolen one. */
  peerSignatureWindowMillis: 20_000,
  /**
   * Nonces remembered for twice that time, with 140 bytes each; beyond it requests are refused, since a replay must
   * never pass.
   */
  peerNonces: 65_536,
  /**
   * A message with a signed digest is read whole for the check: the largest purge set fits, an endless body does not.
   */
  internalBodyBytes: 16 * MiB,

  // --- an object's storage
  /** The text or value in one row. The platform allows 2 MB, with the row's other columns. */
  rowBytes: 1_900_000,

  // --- calls between objects (node/call-depth.ts)
  /** Invocations in one chain of calls; the platform refuses the next call (Cloudflare, "Errors and exceptions"). */
  platformCallDepth: 16,
  /**
   * The deepest call that an object sends without waiting for a new chain. Shards may go deeper, so that a client's
   * request need not wait because a hub has called. The rest is for a team's own Workers in front, and for late alarms.
   */
  callDepth: { hub: 8, meter: 8, shard: 10 },
  /**
   * How long a deeper call waits at most: a fraction of any timeout between nodes. An alarm usually takes milliseconds,
   * but may take a minute.
   */
  deepCallMillis: 250,

  // --- requests between tiers
  /** Timeout for an answer's head, over all tiers and retries; origins get less. */
  requestBudgetMillis: 100_000,
  /** After this long without a head the edge probes whether the region is alive. */
  aliveProbeAfterMillis: 1_000,
  /** A region that does not answer the probe in this time is abandoned for the next one. */
  aliveProbeTimeoutMillis: 1_000,

  // --- counts
  /** An edge sends counts along with a request at most this often, and so does the control API push its own. */
  meterPushMillis: 1_000,
  /** How long a meter waits before it collects counts from active shards and writes: the most that a crash can lose. */
  meterCollectMillis: 5_000,
  /**
   * An edge that sent no counts along with a request for this long pushes them. The platform ends its waiting after 30
   * s.
   */
  edgeQuietMillis: 20_000,
  /** Both times in the local run, where requests are few and free, and people wait for their counts. */
  countsLocalMillis: 1_000,

  // --- actions of a route
  /** Rules in one list of an action: each is evaluated for every request, and longer lists belong at the origin. */
  actionRules: 64,
  /** Redirects of paths in one route: all pages of a site that has moved. They are looked up, not tried in turn. */
  redirectPaths: 20_000,
  /** A pattern of a route's conditions: longer than the texts by which programs name themselves. */
  conditionCharacters: 256,
  /** Characters of a field value that an action sets: what common servers accept in one line, with a margin. */
  actionValueCharacters: 1_024,
  /**
   * Characters of one custom error page, and of all together: they are part of the configuration, so images stay
   * outside.
   */
  errorPageCharacters: 16 * KiB,
  errorPagesCharacters: 128 * KiB,

  // --- versions of the configuration
  /** Routes and origins as JSON with their defaults: 10,000 redirects with two paths of 120 bytes, and 256 routes. */
  settingsBytes: 3 * MiB,
  /** A version's text: the same, with room for the addresses and backups that a local run puts in. */
  versionBytes: 3 * MiB + 16 * KiB,
  /** Characters of the largest version that hubs up to release 0.3.0 accept. */
  earlierVersionCharacters: 128 * KiB,
  /** Versions that hubs keep besides those in use, and their characters together: a hub has all of them in memory. */
  versionsKept: 6,
  versionsKeptCharacters: 6 * MiB,
  /**
   * How long an edge may use a version after a shard has confirmed it. Every request in which no shard takes part
   * depends on this: a shorter time brings changes sooner, and a longer one spares more of these requests a question to
   * a shard.
   */
  versionHeldMillis: 5_000,

  // --- leases
  /**
   * The duration of a hub's lease, during which a shard may release responses, counted by the shard from before its
   * request; after half of it the shard renews in the background. The longer, the fewer requests, and the later a purge
   * is complete.
   */
  leaseMillis: 2_000,
  /**
   * How long a hub may grant leases after it has heard others, counted from before its queries; it queries them again
   * after half of it. The longer, the fewer queries, and the later a region that is cut off stops releasing stored
   * responses.
   */
  hearingMillis: 20_000,
  /** How long a route with `whenCutOff: "serve"` serves while cut off; then it revalidates. */
  cutOffServeMillis: 60_000,
  /**
   * How long an edge may answer from its copies without asking a shard. The most is `cutOffServeMillis`, for which
   * receipts wait anyway if a region is lost: so no purge takes longer than it can without this setting.
   */
  edgeLeaseSeconds: { least: 1, most: 60 },

  // --- an origin
  /** Backups of an origin: each may cost a request its whole header timeout. */
  originBackups: 7,
  /**
   * An upload gets a slot at the origin once this much, or all of it, has arrived in this time (2.2 KB/s): a slow
   * client holds none.
   */
  uploadHeadBytes: 64 * KiB,
  uploadHeadMillis: 30_000,
  /** Minimum rate of a body: 546 B/s, about Apache's minimum for uploads. */
  leastRateBytes: 16 * KiB,
  leastRateMillis: 30_000,

  // --- URLs and purges
  /** Characters of a URL that a cache key or a purge may have: what common servers accept in a request line. */
  urlCharacters: 8 * KiB,
  /** Characters of a tag, in origins' responses and in the API. */
  tagCharacters: 1_024,
  /** Characters of a host name (RFC 1035 section 2.3.4, without the last dot). */
  hostCharacters: 253,
  /** Old versions in one purge, and characters of each entity tag. */
  notEtags: 16,
  etagCharacters: 256,

  // --- the local run
  /** How long stopping may take before the rest is killed: within the documented five seconds. */
  stopMillis: 4_000,

  // --- prefetching
  /** URLs that one run of the doctor's probes requests: a page and a file of two origins. */
  probedUrls: 4,
  /** Requests that a probe sends at once: an even number above the platform's six connections. */
  probeBurst: 8,
  /** URLs of one request for a prefetch, including those of its sitemaps; more are left to further requests. */
  prefetchUrls: 5_000,
  /** The same after the client has disconnected: the platform lets an invocation continue for 30 s. */
  prefetchUnheardMillis: 20_000,
  /** How long a body is read: a large object from a slow origin is warm as far as it was read. */
  warmBodyMillis: 60_000,

  // --- the control API
  /** Scopes in one purge, and so in one event to every hub and shard. */
  purgeScopes: 5_000,
  /** Grants in `controlAccess`: each request of a person is compared with them. */
  accessGrants: 256,
  /** Faults listed in one answer: enough to fix a request. */
  problemErrors: 20,
  /** Receipts on one page: each may list thousands of scopes. */
  receiptsPage: 100,
  /** The longest wait of a purge request. */
  purgeWaitSeconds: 60,
  /** The longest settle time of a purge: an origin's replicas have caught up by then. */
  purgeSettleSeconds: 600,
  /** Timeout per region when the API gathers states, totals or dry runs from all: a page should not hang. */
  gatherTimeoutMillis: 3_000,

  // --- the log
  /**
   * Lines with the same message that an isolate may log at once, and then per second. Logging every request would cost
   * more than serving it.
   */
  logBurst: 20,
  logLinesPerSecond: 1,

  // --- telemetry
  /**
   * Timeout for a batch of logs, traces or metrics. An edge gathers lines for five seconds before, and the platform
   * lets a request's work continue for 30.
   */
  exportSendMillis: 10_000,
  /**
   * The pause after a failed delivery doubles from `first` to `most`. A receiver's `Retry-After` counts up to `asked`,
   * so that a wrong one does not stop telemetry for hours.
   */
  exportPauseMillis: { first: 5_000, most: 60_000, asked: 600_000 },
  /** Redirects of a receiver that one delivery follows. */
  exportRedirects: 3,
  /** What is read of a collector's answer, and what is logged of its reason for rejecting items. */
  exportAnswerCharacters: { read: 65_536, logged: 300 },

  // --- responses by request id
  /** Characters of a URL, and of a member of Cache-Status. */
  tracedCharacters: 512,
  /** Responses of edges that wait in a tally, of each kind (5xx, 4xx, others). Together they add 20 KB to a push. */
  talliedResponses: 16,

  // --- what is requested most
  /** URLs, tags and routes in each list of a region, many more than are shown: about 40 KB in all. */
  topNames: 128,
  /** Characters of a name; longer ones count as one if they begin alike. */
  topNameCharacters: 192,
  /** Causes that are counted for one name; a new one replaces the rarest. */
  topCauses: 8,

  // --- requests as they happen
  /** Characters of a path with its query in `meridian tail`: more than a terminal's line. */
  tailPathCharacters: 256,

  // --- metrics
  /** Characters of a label's value: names in the configuration are shorter. */
  metricLabelCharacters: 64,
  /** Series in one isolate's push: nine regions' routes and outcomes that occur in practice. */
  tallySeries: 1_024,
  /** Edges whose last push a shard's isolate remembers; the least recent is forgotten first. */
  tallySources: 4_096,
  /** The span of one sample, and how many are kept: twenty minutes. */
  meterSampleMillis: 10_000,
  meterSamples: 120,
} as const;
