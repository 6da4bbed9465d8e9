// Limits of the edge and of shards, each with its unit and reason.

import { LIMITS } from "../config/limits.ts";
import { KiB, MiB } from "../config/runtime/units.ts";

/** Limits for requests to regions and tiers, and for what an isolate keeps in addition to its shards' entries. */
export const EDGE_LIMITS = {
  /** Emulated data centres with an edge in one process of the local run: as many as `meridian latency` has places. */
  emulatedDataCentres: 64,
  // --- versions of the configuration
  /**
   * Those that an isolate keeps in memory, besides the compiled one: two are in use during a rollout, and slow edges
   * name earlier ones.
   */
  versionsKnown: 4,
  /** The pause between two questions for a version that an answer has announced. */
  versionAskedMillis: 1_000,

  // --- WebSocket handshakes for URLs that may be stored pages
  /** Handshakes that an isolate tries for one cache key until a connection opens. Each may cost the origin a page. */
  handshakeTrials: 6,
  /** Those of one client, which must not use up the trials of the others. */
  clientHandshakeTrials: 3,
  /** An unanswered trial makes room for another after this time: some servers never answer a wrong handshake. */
  handshakeTrialMillis: 2_000,
  /** How long a trial counts that the origin answered with a page. A socket that is deployed there waits this long. */
  handshakePageMillis: 10_000,
  /** How long after a connection has opened the handshakes for its key need no trial. */
  knownSocketMillis: 600_000,
  /** Cache keys whose trials an isolate remembers, each in up to 2 KiB. */
  handshakeKeys: 256,
  /** How often a waiting handshake checks whether it may go: requests of a Worker cannot notify each other. */
  handshakePollMillis: 50,
  /** How long it waits in all. Client libraries give up at about this time. */
  handshakeWaitMillis: 20_000,
  /** Handshakes that may begin to wait in an isolate. With the time above, this limits their number. */
  waitingHandshakes: { burst: 1_024, perSecond: 100 },

  // --- a request on its way
  /**
   * The content of a request that is cached by it: larger than GraphQL queries and searches are. It travels to the
   * shard with every such request, even if that is a hit. More is forwarded without the cache.
   */
  keyedContentBytes: 64 * KiB,
  /** How long it may take to arrive, once its request has been admitted. Slower content is forwarded as it arrives. */
  keyedContentMillis: 5_000,
  /** All such contents of an isolate, within the flights' share: a thousand of 8 KiB. */
  keyedContentsBytes: 8 * MiB,
  /** After this time a request has been answered, or the platform has ended it. */
  keyedContentHeldMillis: LIMITS.requestBudgetMillis,
  /** A request's field lines: more than browsers and common origins accept, and less than our tiers can forward. */
  requestFieldBytes: 64 * KiB,
  /** How often a request may have passed through CDNs, Meridian included; more is a loop (RFC 8586). */
  cdnLoop: 2,
  /** The longest chain of calls that the doctor's probes try, and its objects. None has more than five calls open. */
  probeDepth: 40,
  probeObjects: 8,
  /** The time for one probe, of which three follow each other, and for one of its requests to an origin. */
  probeMillis: 15_000,
  probeOriginMillis: 5_000,
  /** A call of a probe that has not arrived this long after the one before is waiting for a connection. */
  probeQuietMillis: 2_000,

  // --- requests that go straight to the origin
  /**
   * Such requests of one isolate that may wait for an origin's header at once, even if all are polls of one page: far
   * more than an isolate gets on the platform, and what one process can take in the local run. A third as many again
   * are reserved for other pages and clients.
   */
  directRequests: 3_072,
  /**
   * After this time an isolate's gate and breaker for an origin start anew. A request that the platform ends never
   * returns its slot, and only few can end like that within a minute.
   */
  directClientMillis: 60_000,
  /**
   * How long a region may take to invalidate what a request changed, while the client waits for the response. It
   * includes the region's other shards and, if the change is sent everywhere, its hub.
   */
  changeReportMillis: 7_000,

  // --- shards and shields that get more requests than they can process
  /**
   * A response that took longer on its way had to queue: the farthest region is half as far. Clients still wait for
   * this, and the queue is held at it.
   */
  queuedMillis: 600,

  // --- requests of an edge that wait for each other
  /** Requests for one object that go to its shard at once if its hits are not copied. Others wait for the next. */
  leadersOfHits: 16,
  /** The same if each needs its own response: an eighth of the requests that a shard has memory for. */
  leadersOfOwn: 256,
  /** A leader renews its place at this interval. One that has not for the second time has vanished. */
  placeRenewedMillis: 1_000,
  placeLapsesMillis: 3_000,
  /** How often a request leads if its responses are late while others wait. */
  leaderAttempts: 3,
  /** The longest pause between a follower's checks for that, in a long line. */
  lineCheckedMillis: 10_000,
  /** How long a leader without a client keeps its place. The platform ends it after 30 s; another must be waiting. */
  leadsWithoutClientMillis: 20_000,
  /** Followers that are answered before the isolate does other work: they take it about 50 ms. */
  calledTogether: 256,
  /** What a follower keeps in the heap, besides the text of its URL and fields, and what the runtime needs for it. */
  followerBytes: 4 * KiB,
  /** Followers leave so much of the flights' memory to fills and bodies. Further requests get 503. */
  leftByFollowersBytes: 6 * MiB,
  /** The longest body that followers get from their edge. By default, longer ones are stored in segments. */
  sharedBodyBytes: 2 * MiB,
  /** How long a leader waits for the end of a body that is stored, and of one that the origin is still sending. */
  storedBodyMillis: 400,
  arrivingBodyMillis: 50,
  /** How long a request that reads a slower or longer body from the shard keeps its place. */
  streamKeepsPlaceMillis: 1_000,
  /** Objects of which an isolate remembers, by hash, how many leaders they need, and what they vary by. */
  crowdHints: 2_048,
  /** An edge's clock measures at least this part of a time that a shard's clock has measured: each may be 3 % off. */
  slowestClock: 0.94,

  // --- regions that fail
  /** How long a failed or slow region is asked last, until one request tries it. */
  regionAvoidedMillis: 5_000,
  /**
   * How long a request to a suspect region waits for the response, and then for a probe, before it turns to the next
   * region. That is longer than any round trip on earth.
   */
  suspectPatienceMillis: 500,
  /** A response that spends less than this on the way is never slow. */
  slowFromMillis: 300,
  /** How long they must remain so: longer than shedding needs. */
  verySlowForMillis: 5_000,
  /**
   * How often living regions or shields may abort a request before its client gets an error. One may have crashed or
   * restarted. If it is aborted twice, the request or the origin's response is the likely cause, and each attempt
   * reaches the origin.
   */
  brokenOff: 2,
  /** Regions that one client's request tries. */
  regionAttempts: 3,
  /** The largest body that an edge copies. */
  copyBytes: 2 * MiB,
  /** Up to this size, it is read whole before it is forwarded. Most pages are smaller. */
  copyReadBytes: 128 * KiB,
  /** The longest that a data centre's store keeps a copy. */
  copyStoredMillis: 86_400_000,
  /** After a response that could not be copied, requests for its URL do not wait for the store for this time. */
  unstoredMillis: 10_000,
  /** The same after a change through this isolate: until no lease from before it is left. */
  changedUnstoredMillis: 300_000,
  /** URLs that are remembered for either. */
  unstoredUrls: 4_096,
  /** All copies in one isolate: their share of its memory. */
  copiesBytes: LIMITS.memoryFixed.copies,

  // --- the store of a data centre
  /**
   * How long a request waits for the header of a record, and as long again for its body and for each MiB of that. The
   * store is on the same network, and a shard is rarely farther away than this.
   */
  storeReadMillis: 100,
  /** Timeout for a write, for which no client waits. */
  storeWriteMillis: 5_000,
  /** How long an isolate does without a store that keeps failing. */
  storePauseMillis: 10_000,
  /** Large bodies that an edge holds for its clients, within the flights' share. Others stream from their shards. */
  bodyLoansBytes: 12 * MiB,
  /** A client that reads nothing for this long loses its part of that, as it would lose a web server's connection. */
  bodyLoanMillis: 60_000,

  // --- round trips to regions
  /** The least time over which they are collected: an overload has ended by then. */
  tripMeasuredMillis: 60_000,

  // --- what is requested most
  /** URLs, tags and routes that an isolate counts between two reports: each takes about 300 bytes. */
  topNames: 64,

  // --- checks of own responses against complete purges
  /** How often an isolate asks a hub for purges to check: a thousand isolates are less than two requests a second. */
  selfCheckMillis: 600_000,
  /** The least time between an isolate's comparisons of stored responses with their origins. */
  originCheckMillis: 300_000,

  // --- actions of a route
  /** Chunk size for reading another node's body: sixteen times the runtime's default, for an eighth of the work. */
  bodyReadBytes: 64 * KiB,

  // --- a shard
  /** The largest object that is stored whole. A larger one without segments is forwarded and not stored. */
  entryBytes: 8 * MiB,
  /**
   * Characters of one request field, or of all key cookies together, by which a route distinguishes responses. A
   * request with a longer value bypasses the cache. Most values are far shorter; Next.js describes the previous page's
   * layout in several hundred.
   */
  selectingCharacters: 1_024,
  /** Characters of an `Accept` or `Accept-Language`; browsers send about 150. A longer one counts as absent. */
  preferenceCharacters: 256,

  // --- compression
  /** Shorter plain text fits into one packet without compression. */
  compressFromBytes: 1 * KiB,

  // --- actions of a route
  /** Clients whose rate an isolate remembers; the one idle for longest is dropped first. Each takes up to 180 bytes. */
  rateLimitClients: 24_000,
  /** How long an edge waits for a turn: its shard may be on the other side of the earth. */
  turnTimeoutMillis: 3_000,
} as const;

/** Limits of a shard: of what it stores, of fills and their bodies, of large objects, codings and leases. */
export const SHARD_LIMITS = {
  // --- a request on its way
  /** A fill found dead at release is fetched again this often before the client gets a 503. */
  fillAttempts: 3,

  // --- a shard
  /** How long a whole body waits for the request for its next segment: a client at 1 Mbit/s needs almost as long. */
  bodyLingersMillis: 10_000,
  /** Segments whose owners are asked, before an answer begins, whether they hold them: a region's default disks. */
  heldAsked: 4_096,
  /** How long an answer that could begin waits to hear of that: a round trip to the furthest region. */
  heldTimeoutMillis: 500,
  /** How long it then waits for a missing segment, which shows whether the object has changed. */
  versionCheckMillis: 2_000,
  /** Flights under way in one shard; beyond it requests are refused with 503. */
  flights: 4_096,
  /** How long a flight goes on without anybody who waits for its head: a client that tries again at once finds it. */
  abandonedAfterMillis: 1_000,

  // --- what memory is worth keeping
  /** How much size counts against frequency. At 1 only small items would stay, at 0 size would not matter. */
  sizeExponent: 0.35,

  // --- keys that have moved
  /** How long a shard waits for what the earlier owner of a key has stored, before it asks the next tier. */
  earlierOwnerMillis: 1_000,

  // --- hot keys
  /** Requests a second from which on a shard looks for keys that are too hot: a shard can answer about a thousand. */
  busyPerSecond: 100,
  /** One request in so many is counted by its key. */
  hotKeySampling: 4,
  /** The time over which they are counted. */
  hotKeyWindowMillis: 5_000,

  // --- changes by unsafe methods
  /** How long an unsafe request's answer waits for the other shards of the region, which are milliseconds away. */
  forgetTimeoutMillis: 1_000,
  /**
   * How long an unsafe request's answer waits until its invalidation is accepted by a hub, which itself waits for
   * another.
   */
  invalidationTimeoutMillis: 3_000,
  /**
   * How long an edge or another tier may release a response after it was sent: long enough for any way, and no longer,
   * because a purge is applied only when those from before it are over.
   */
  sentValidMillis: 1_000,
  /**
   * URLs and groups of which an isolate remembers that edges may have copies. Beyond it, the next change makes edges
   * have all their copies confirmed.
   */
  copiedUrls: 32_768,
  /**
   * A URL that was changed by an unsafe method is not copied for this time, so the next change need not wait for edges.
   */
  changedUncopiedMillis: 60_000,
  /** Versions of the configuration that an isolate remembers as unusable. */
  unusableVersions: 16,
  /** How long a shard waits for its hub before it goes on with what it knows (the route says how). */
  syncTimeoutMillis: 1_500,

  // --- compression
  /** Timeout for telling the meter that responses have tags, and the pause between attempts. The meter may be cold. */
  tagReportMillis: 5_000,
} as const;
