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
  /** How often a request may be admitted: under the compiled version, a trial and its rollback, and as a handshake. */
  versionAttempts: 4,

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
  /** How often a waiting handshake checks its turn: requests of a Worker cannot notify each other. */
  handshakePollMillis: 50,
  /** How long it waits in all. Client libraries give up at about this time. */
  handshakeWaitMillis: 20_000,
  /** Handshakes that may begin to wait in an isolate. With the time above, this limits their number. */
  waitingHandshakes: { burst: 1_024, perSecond: 100 },

  // --- a request on its way
  /**
   * How long an upload of unknown length may take to its first byte or its end, which shows whether it has content. An
   * empty upload ends together with its header, and a client that waits for a response before it sends must not be
   * delayed for long.
   */
  firstByteOfUploadMillis: 100,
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
   * returns its turn, and only few can end like that within a minute.
   */
  directClientMillis: 60_000,
  /**
   * How long a region may take to invalidate what a request changed, while the client waits for the response. It
   * includes the region's other shards and, if the change is sent everywhere, its hub.
   */
  changeReportMillis: 7_000,

  /**
   * Rings that an isolate keeps, each with a table of 64 KiB: those of all regions, and the earlier ones of some.
   * Others are built again when they are needed.
   */
  rings: 24,

  /** How long a hot key is spread over several shards after its owner asked for that, and for how many keys. */
  spreadMillis: 60_000,
  spreadKeys: 1_024,

  // --- shards and shields that get more requests than they can process
  /**
   * A response that took longer on its way had to queue: the farthest region is half as far. Clients still wait for
   * this, and the queue is held at it.
   */
  queuedMillis: 600,
  /** So many late responses in a row, over this time, are an overload. */
  lateResponses: 10,
  lateForMillis: 500,
  /** The most requests that one response makes room for. */
  roomMade: 2,
  /** So much room that no request has used shows that the overload is over. */
  roomUnused: 20,

  // --- requests of an edge that wait for each other
  /** Requests for one object that go to its shard at once if its hits are not copied. Others wait for the next of them. */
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
  /** How long a leader without a client keeps its place. The platform ends it after 30 s, and another must be waiting. */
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
  /** The upper limit of that pause after repeated failures: how late an isolate may notice that a region is back. */
  regionAvoidedMaxMillis: 30_000,
  /**
   * How long a request to a suspect region waits for the response, and then for a probe, before it turns to the next
   * region. That is longer than any round trip on earth.
   */
  suspectPatienceMillis: 500,
  /** How long a region stays suspect after a failure or a slow response. It exceeds the longest pause. */
  regionSuspectMillis: 60_000,
  /**
   * A response is slow if it spends more than this on the way, and so many times as long as the region's fastest one.
   */
  slowFromMillis: 300,
  slowTimes: 5,
  /**
   * A region is left if its responses remain slower than this for so long. An overloaded one is not: shedding holds its
   * queue at `queuedMillis` after a few seconds, and its clients would only overload the next region.
   */
  verySlowFromMillis: 1_000,
  verySlowForMillis: 5_000,
  /**
   * How often living regions or shields may abort a request before its client gets an error. One may have crashed or
   * restarted. If it is aborted twice, the request or the origin's response is the likely cause, and each attempt
   * reaches the origin.
   */
  brokenOff: 2,
  /** Regions that one client's request tries. */
  regionAttempts: 3,
  /**
   * Series of counts that an edge sends along with one request, and a third as many responses and names of each list of
   * `tops`: 2 to 9 KiB.
   */
  seriesSentAlong: 12,
  /** Characters of the URL of such a response. It travels in a header, so it is shorter than at a shard. */
  reportedUrlCharacters: 256,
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
  /** After so many failures an isolate does without the store for this long. So many successes make up for one. */
  storeFailures: 5,
  storePauseMillis: 10_000,
  storeSuccesses: 4,
  /** The largest record, with its head. It is decrypted in one piece. */
  storeRecordBytes: 3 * MiB,
  /** All records that an isolate is reading, within the flights' share, and as much for writes. Further ones are skipped. */
  storeTransitBytes: 8 * MiB,
  /** What a call takes of that besides its record, which limits the calls to about 500. */
  storeCallBytes: 16 * KiB,
  /** Calls of the Cache API for one response. The platform allows a request 1,000, and its self-check needs a few. */
  storeCalls: 980,
  /**
   * Segments that one response looks for in the store. Each may cost two of those calls, and the head and the list of
   * segments need the rest.
   */
  storeSegments: 480,
  /** Large bodies that an edge holds for its clients, within the flights' share. Further ones stream from their shards. */
  bodyLoansBytes: 12 * MiB,
  /** A client that reads nothing for this long loses its part of that, as it would lose a web server's connection. */
  bodyLoanMillis: 60_000,
  /** What a region of the local run keeps on disk for its data centres. The oldest records are deleted first. */
  localStore: { records: 10_000, bytes: 256 * MiB },

  // --- round trips to regions
  /**
   * A region's round trip is that of the fastest response among so many, over so long: an overload has passed by then,
   * or has delayed some of them less.
   */
  tripResponses: 8,
  tripMeasuredMillis: 60_000,
  /** A measured round trip is dropped after this time without a response: most network trouble is over by then. */
  tripKeptMillis: 1_800_000,
  /**
   * A region overtakes another only if it is faster by more than this and by `fasterByPercent`, because a change causes
   * misses.
   */
  fasterByMillis: 20,
  /** The relative part of the same margin, which decides for distant regions. */
  fasterByPercent: 33,

  // --- metrics
  /** Groups of requests (route, status, outcome) that an isolate adds up before they go into the series. */
  requestGroups: 64,

  // --- what is requested most
  /**
   * Requests that an isolate counts by URL and tag each second, which takes a thousandth of a processor. Beyond that, a
   * sample stands for all.
   */
  topRequests: 50,
  /** URLs, tags and routes that an isolate counts between two reports: each takes about 300 bytes. */
  topNames: 64,
  /** Tags of one response that are counted. */
  topTags: 4,

  // --- requests as they happen, while somebody listens
  /** How long the first lines wait for others, so that a page and its images are one report. */
  tailGatheredMillis: 100,
  /**
   * An isolate reports at most this often, and at most so many requests at once, until the region's meter sets another
   * pace.
   */
  tailPauseMillis: 1_000,
  tailLines: 100,
  /** Timeout for a report. Its requests then count as omitted. */
  tailReportMillis: 2_000,

  // --- checks of own responses against complete purges
  /** How often an isolate asks a hub: a thousand isolates are less than two requests a second. */
  selfCheckMillis: 600_000,
  selfCheckTimeoutMillis: 5_000,
  /** Purges that a check knows, and responses that it judges, each in about 20 us. */
  selfCheckPurges: 100,
  selfCheckResponses: 50,
  /** The least time between an isolate's comparisons of stored responses with their origins. */
  originCheckMillis: 300_000,

  // --- traces
  /** Requests of one isolate that are traced because their clients sampled them, in a burst and per second. */
  clientTracesBurst: 100,
  clientTracesPerSecond: 10,

  // --- actions of a route
  /** Chunk size for reading another node's body: sixteen times the runtime's default, for an eighth of the work. */
  bodyReadBytes: 64 * KiB,
  /** The same while memory is short. */
  leastReadBytes: 4 * KiB,

  // --- a shard
  /** The largest object that is stored whole. A larger one without segments is forwarded and not stored. */
  entryBytes: 8 * MiB,
  /** Ranges of one request; a field with more is ignored, because hundreds of small parts are a known attack. */
  ranges: 16,
  /** Ranges closer than this are sent as one: a part has about as much overhead (RFC 9110 section 15.3.7.2). */
  rangeGapBytes: 80,
  /** Chunks smaller than this are copied into blocks: a separate chunk takes up to 1.6 KB besides its content. */
  smallChunkBytes: 4 * KiB,
  /**
   * The largest block for small chunks. Each block is as large as all earlier ones together, so at most half of it is
   * unused.
   */
  chunkBlockBytes: 64 * KiB,
  /** The most that a paced flight holds. */
  pacedFlightBytes: 512 * KiB,
  /** What a request that reads a body takes besides: its messages and streams in the shard and in the edge. */
  bodyReaderBytes: 24 * KiB,
  /** What one body may hold of the free memory once all flights together exceed their share. */
  bodyPartOfFree: 1 / 16,
  /**
   * How much longer than at the origin a body from another tier may pause, so that the tier can report the failure
   * first.
   */
  bodySilenceBeyondMillis: 5_000,
  /** A reader that takes nothing for this long while others wait for it is cut off. */
  stalledReaderMillis: 10_000,
  /**
   * Characters of one request field, or of all key cookies together, by which a route distinguishes responses. A
   * request with a longer value bypasses the cache. Most values are far shorter; Next.js describes the previous page's
   * layout in several hundred.
   */
  selectingCharacters: 1_024,
  /** Characters of an `Accept` or `Accept-Language`; browsers send about 150. A longer one counts as absent. */
  preferenceCharacters: 256,
  /**
   * Request fields beyond the standard ones by which `detectVary` may select variants of one URL: frameworks name up to
   * five.
   */
  detectedFields: 8,
  /** Withheld fields of one route that are counted and reported by name. Origins name them, in any number. */
  withheldFields: 16,
  /** The longest heuristic freshness from `Last-Modified`: a guess should not outlive a day. */
  heuristicMillis: 86_400_000,
  /** Groups that one response may invalidate: each is searched for in every entry. */
  invalidatedGroups: 32,

  // --- compression
  /** Shorter plain text fits into one packet without compression. */
  compressFromBytes: 1 * KiB,
  /** Longer bodies are not stored whole, so they would be encoded again for each client. */
  compressToBytes: 8 * MiB,

  // --- URLs and purges
  /** Rounds of unescaping a path to find how an origin may read it: a proxy, a server and a framework, one each. */
  unescapeRounds: 3,
  /**
   * Tags of one response, as many as other CDNs accept. A response with more is not stored, because a purge by a
   * dropped tag would miss it.
   */
  tags: 1_000,

  // --- actions of a route
  /** Clients whose rate an isolate remembers; the one idle for longest is dropped first. Each takes up to 180 bytes. */
  rateLimitClients: 24_000,
  /** How often a waiting visitor's page asks again. */
  waitingPageSeconds: 20,
  /** Turns of a waiting room that nobody used in this time are given to the next visitors at once. */
  unusedTurnsMillis: 10_000,
  /**
   * How far ahead turns are given. A flood of requests without cookies takes them all, and must not close the room for
   * days.
   */
  longestTurnMillis: 3_600_000,
  /**
   * Turns that one client may take at an isolate in a minute, if that is more than its share of the room's rate: an
   * office has one address.
   */
  clientTurns: 10,
  clientTurnsShare: 0.25,
  /** How long an edge waits for a turn: its shard may be on the other side of the earth. */
  turnTimeoutMillis: 3_000,
} as const;

/** Limits of a shard: of what it stores, of fills and their bodies, of large objects, codings and leases. */
export const SHARD_LIMITS = {
  // --- a request on its way
  /** A fill found dead at release is fetched again this often before the client gets a 503. */
  fillAttempts: 3,

  // --- regions that fail
  /** Regions that one fill tries. The last is its own, which then contacts the origin itself. */
  shieldAttempts: 3,

  // --- a shard
  /**
   * What an entry may take in addition to its body: the fields that an origin may send, its URL in key and target, tags
   * and variant.
   */
  entryHeadBytes: 256 * KiB,
  /**
   * Large objects are stored in pieces of this size, each placed and fetched by itself: 0.5 to 2 MiB cost little hit
   * ratio.
   */
  segmentBytes: 1 * MiB,
  /** An object larger than this share of the memory for entries is stored in segments: whole ones unbalance shards. */
  segmentedAboveShare: 1 / 20,
  /**
   * Segments that are requested ahead of a client that is faster than they come. With the current one and a probe,
   * that makes the six connections that the platform gives a request.
   */
  segmentsAhead: 4,
  /** Large objects of which a shard remembers, by hash, how their segments arrive. */
  rememberedObjects: 1_024,
  /** Segments that a whole body skips on the way to a requested one. One that is further away is fetched as a range. */
  skippedSegments: 8,
  /** How long a whole body waits for the request for its next segment: a client at 1 Mbit/s needs almost as long. */
  passLingersMillis: 10_000,
  /** The same if the origin ignores ranges, because to begin again costs it all that has passed. */
  unrangedLingersMillis: 60_000,
  /** The same with more than `lingeringPasses` bodies on their way through a shard. */
  crowdedLingersMillis: 2_000,
  /** Whole bodies that may wait for long in one shard. Each occupies a connection of an origin. */
  lingeringPasses: 64,
  /** Segments whose owners are asked, before an answer begins, whether they hold them: a region's default disks. */
  heldAsked: 4_096,
  /** How long an answer that could begin waits to hear of that: a round trip to the furthest region. */
  heldTimeoutMillis: 500,
  /** How long it then waits for a missing segment, which shows whether the object has changed. */
  versionCheckMillis: 2_000,
  /**
   * Characters of the tags that travel with each question for a segment: it has to fit together with the other fields.
   */
  segmentTagCharacters: 4 * KiB,
  /** An origin's error page up to this size is handed to all who waited for it. */
  sharedErrorBytes: 64 * KiB,
  /**
   * What a request takes of the flights' memory until its response begins, in the shard and in an edge in the same
   * isolate.
   */
  requestBytes: 32 * KiB,
  /**
   * How long a request waits for a fill if a stale response may be served after an error. The origin's own timeout is
   * made for long polls.
   */
  staleAfterMillis: 10_000,
  /** Flights under way in one shard; beyond it requests are refused with 503. */
  flights: 4_096,
  /** Requests that wait for the head of one flight; beyond it they are refused with 503. */
  followers: 10_000,
  /** How long a flight goes on without anybody who waits for its head: a client that tries again at once finds it. */
  abandonedAfterMillis: 1_000,
  /** Variants of one key; the oldest goes first. */
  variants: 32,

  /**
   * Copies for an origin that is tried out under way in one shard. The platform lets an object wait for six answers at
   * once, so more copies for a slow origin would take the places of clients' requests.
   */
  shadows: 1,

  // --- responses by request id
  /** Responses that an isolate remembers: about 700 bytes each, because the memory is needed for stored responses. */
  tracedHits: 128,
  tracedOthers: 256,

  // --- what memory is worth keeping
  /** Uses of an item that count towards its worth: more would keep yesterday's news for too long. */
  countedUses: 15,
  /** How much size counts against frequency. At 1 only small items would stay, at 0 size would not matter. */
  sizeExponent: 0.35,
  /** Items that are compared for each eviction: 16 close a tenth less of the gap to the best possible hit ratio. */
  sampledItems: 32,
  /** Frequencies of items that are not stored, one byte each. */
  pastFrequencies: 65_536,

  // --- the shelf
  /** Counters of one byte each, for how often keys were requested of an isolate lately: enough for 100,000 keys. */
  frequencyCounters: 2 ** 18,
  /**
   * Entries that a shard may write at once, and a second in the long run: the platform bills every row, and a flood of
   * URLs must not.
   */
  shelfWriteBurst: 1_000,
  shelfWritesPerSecond: 5,
  /** The same for segments: a disk of the default size at once, and then a fifth of the shard's time. */
  shelfSegmentBurst: 1_024,
  shelfSegmentsPerSecond: 10,
  /** The same for entries that a shield writes though they were requested once: most are never requested again. */
  shelfFirstWriteBurst: 60,
  shelfFirstWritesPerSecond: 0.1,
  /** How often a busy shard writes: while it does, its responses wait until the disk has confirmed it. */
  shelfWriteMillis: 1_000,
  /**
   * How long a shard waits with a write after a response, so that the body arrives first: if a write fails, the
   * platform resets the shard, and responses that are still being sent break off.
   */
  shelfAfterMillis: 50,
  /**
   * How long a shard writes nothing after a failure: its disk is probably full, and each attempt costs it some
   * responses.
   */
  shelfPauseMillis: 600_000,
  /**
   * If a shard neither takes nor returns memory for this long, it has probably left the isolate, which then stops
   * counting what it holds. Longer than a request waits for an origin.
   */
  silentInstanceMillis: 300_000,
  /**
   * A batch of this size is written at once, which takes 5 to 15 ms. Memory may have evicted the entries of a smaller
   * one, so each shard of an isolate adds up to this much.
   */
  shelfBatchBytes: 1 * MiB,
  /**
   * The largest body on the shelf, a segment: it takes 10 ms to read and 20 ms to write, during which the shard answers
   * nobody.
   */
  shelfBodyBytes: 1 * MiB,
  /** What can be used for less time is not written. */
  shelfLifeMillis: 60_000,
  /** One use in so many is noted, so that what memory answers is not evicted from the disk. */
  shelfUseNoted: 16,
  /** Keys whose last request a shield remembers: more than it has scouts under way. */
  shelfUsers: 256,
  /** Keys that are known to have no rows: more than requests are under way, which look twice. */
  shelfAbsentRows: 4_096,
  /** Rows that are compared for eviction, how many of them are evicted, and how often before a write. */
  shelfSampledRows: 64,
  shelfEvictedTogether: 16,
  shelfEvictionRounds: 8,

  // --- keys that have moved
  /** How long a shard waits for what the earlier owner of a key has stored, before it asks the next tier. */
  earlierOwnerMillis: 1_000,

  /**
   * How long after a shard has given a response to another one a change is sent twice. Both have heard of the change by
   * then, or one has not answered in time (`forgetTimeoutMillis`).
   */
  justReadMillis: 2_000,

  // --- hot keys
  /** Requests a second from which on a shard looks for keys that are too hot: a shard can answer about a thousand. */
  busyPerSecond: 100,
  /** One request in so many is counted by its key. */
  hotKeySampling: 4,
  hotKeysCounted: 256,
  hotKeyWindowMillis: 5_000,
  /** A key is spread until each shard has less of it than its other requests divided by this. */
  hotKeyPart: 16,
  /** Other shards that answer for one key. */
  hotKeyCopies: 63,

  // --- changes by unsafe methods
  /** How long an unsafe request's answer waits for the other shards of the region, which are milliseconds away. */
  forgetTimeoutMillis: 1_000,
  /**
   * How long an unsafe request's answer waits until its invalidation is accepted by a hub, which itself waits for
   * another.
   */
  invalidationTimeoutMillis: 3_000,
  /**
   * A lease with less left is renewed before it is used: its answer still has to reach an edge, perhaps in another
   * region.
   */
  leaseShortMillis: 250,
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
  /** URLs that are remembered for that. */
  changedUrls: 1_024,
  /** A hub that gave a shard no lease is waited for again after this long; until then it is asked in the background. */
  leaseRetryMillis: 1_000,
  /**
   * How long after a shard has learned of a version an edge of its region may still use the one before: 7.5 seconds
   * (`versionHeldMillis`, and a lease with its margin), and time for the hubs to tell each other.
   */
  versionLateMillis: 10_000,
  /** Versions of the configuration that an isolate remembers as unusable. */
  unusableVersions: 16,
  /** A version's rules of residency that a shard remembers as text, not as a hash: those of all regions fit a row. */
  exclusionCharacters: 32 * KiB,
  /**
   * Hubs for whose purges a shard asks at once: clients may name any, and a region has one, with a few earlier ones.
   */
  wantedHubs: 64,
  /** How long a shard waits for its hub before it goes on with what it knows (the route says how). */
  syncTimeoutMillis: 1_500,

  // --- compression
  /** How long a body of unknown length may pause before it is taken for longer than `compressFromBytes`. */
  compressPeekMillis: 50,
  /** After such a pause of the origin what was encoded so far goes out: a page's head must not wait for its foot. */
  compressFlushMillis: 25,
  /**
   * The most memory of one encoder or decoder. If their share of the isolate's memory is in use, text goes out plain.
   */
  encoderBytes: 1.5 * MiB,
  /**
   * Bodies up to this length are encoded in one piece, at half the cost: it holds up the isolate for about two
   * milliseconds.
   */
  compressAtOnceBytes: 64 * KiB,
  /** Plain bodies that requests in other codings may join in one shard; beyond it they ask the origin themselves. */
  plainBodies: 256,
  /** Timeout for telling the meter that responses have tags, and the pause between attempts. The meter may be cold. */
  tagReportMillis: 5_000,
} as const;
