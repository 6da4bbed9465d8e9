// Limits of the edge and of shards that several files read, or that tests replace. Any other stands in its reader.

import { LIMITS } from "../config/limits.ts";
import { KiB, MiB } from "../config/runtime/units.ts";

/** Limits for requests to regions and tiers, and for what an isolate keeps in addition to its shards' entries. */
export const EDGE_LIMITS = {
  // --- versions of the configuration
  /**
   * Those that an isolate keeps in memory, besides the compiled one: two are in use during a rollout, and slow edges
   * name earlier ones.
   */
  versionsKnown: 4,

  // --- WebSocket handshakes for URLs that may be stored pages
  /**
   * An attempt without a response makes room for another after this time: some servers never respond to a wrong
   * handshake.
   */
  handshakeAttemptMillis: 2_000,
  /**
   * How long an attempt counts if the origin responded with a page. A socket that is deployed there waits this long.
   */
  handshakePageMillis: 10_000,
  /** How long a handshake waits for an attempt. Client libraries give up at about this time. */
  handshakeWaitMillis: 20_000,

  // --- requests that go straight to the origin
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
  /** A leader renews its slot at this interval. */
  slotRenewedMillis: 1_000,
  /** How often a request leads if its responses are late while others wait. */
  leaderAttempts: 3,
  /** The longest pause between a follower's checks for vanished leaders, in a long line. */
  lineCheckedMillis: 10_000,

  // --- regions that fail
  /** How long a failed or slow region comes last in the order, until one request tries it. */
  regionAvoidedMillis: 5_000,
  /**
   * How long a probe may take while its shard has a request that must reach the origin only once
   * (upstream/only-once.ts). Visitors wait this long for an uncached page if their region is lost without a sign.
   */
  slowProbeMillis: 4_000,
  /** A response that spends less than this on the way is never slow. */
  slowFromMillis: 300,
  /** Regions that one client's request tries. */
  regionAttempts: 3,
  /**
   * How often a request is sent to one region whose responses outlive their lease on the way. By the second time, the
   * response is stored and costs only the round trip.
   */
  regionSends: 2,

  // --- copies
  /** The largest body that an edge copies. */
  copyBytes: 2 * MiB,
  /** The longest that a data centre's store retains a copy. */
  copyStoredMillis: 86_400_000,
  /** All copies in one isolate: their share of its memory. */
  copiesBytes: LIMITS.memoryFixed.copies,

  // --- the store of a data centre
  /**
   * How long a request waits for the head of a record, and as long again for its body and for each MiB of that. The
   * store is on the same network, and a shard is rarely farther away than this.
   */
  storeReadMillis: 100,
  /** Timeout for a write, for which no client waits. */
  storeWriteMillis: 5_000,
  /** How long an isolate does without a store that keeps failing. */
  storePauseMillis: 10_000,

  // --- what is requested most
  /** URLs, tags and routes that an isolate counts between two reports: each takes about 300 bytes. */
  topNames: 64,

  // --- checks of own responses against complete purges
  /**
   * How often an isolate queries a hub for purges to check: a thousand isolates are less than two requests a second.
   */
  selfCheckMillis: 600_000,
  /** The least time between an isolate's comparisons of stored responses with their origins. */
  originCheckMillis: 300_000,
  /** The least hits between them. A comparison costs up to two requests, so they add at most one in a hundred. */
  originCheckHits: 200,

  // --- bodies and keys
  /** Chunk size for reading another node's body: sixteen times the runtime's default, for an eighth of the work. */
  bodyReadBytes: 64 * KiB,
  /** Chunk size for a large object from its origin, and for stored segments. A shard's streams come in smaller chunks. */
  segmentReadBytes: 256 * KiB,

  /** The largest object that is stored whole. A larger one without segments is forwarded and not stored. */
  entryBytes: 8 * MiB,
  /**
   * Characters of one request header, or of all key cookies together, by which a route distinguishes responses. A
   * request with a longer value bypasses the cache. Most values are far shorter; Next.js describes the previous page's
   * layout in several hundred.
   */
  selectingCharacters: 1_024,

  // --- compression
  /** Shorter plain text fits into one packet without compression. */
  compressFromBytes: 1 * KiB,

  // --- actions of a route
  /** Clients whose rate an isolate remembers; the one idle for longest is dropped first. Each takes up to 180 bytes. */
  rateLimitClients: 24_000,
  /** How long an edge waits for a turn: its shard may be on the other side of the earth. */
  turnTimeoutMillis: 3_000,
} as const;

/** Limits of a shard: of what it stores, of fetches and their bodies, of large objects, encodings and leases. */
export const SHARD_LIMITS = {
  // --- a request on its way
  /** A response found dead at release is fetched again this often before the client gets a 503. */
  fetchAttempts: 3,

  // --- fetches and large objects
  /** How long a whole body waits for the request for its next segment: a client at 1 Mbit/s needs almost as long. */
  bodyLingersMillis: 10_000,
  /** The most segments that are looked up at their owners before a response begins: a region's default disks. */
  surveyedSegments: 4_096,
  /** How long a response that could begin waits for that check: a round trip to the furthest region. */
  heldTimeoutMillis: 500,
  /** How long requests wait for the end of a body whose content decides what they may share. */
  contentMillis: 5_000,
  /** Flights under way in one shard; beyond it requests are refused with 503. */
  flights: 4_096,

  // --- what memory is worth keeping
  /** How much size counts against frequency. At 1 only small items would stay, at 0 size would not matter. */
  sizeExponent: 0.35,

  // --- keys that have moved
  /** How long a shard waits for what the earlier owner of a key has stored, before it fetches from the next tier. */
  earlierOwnerMillis: 1_000,

  // --- hot keys
  /** Requests a second from which on a shard looks for keys that are too hot: a shard can serve about a thousand. */
  busyPerSecond: 100,
  /** One request in so many is counted by its key. */
  hotKeySampling: 4,
  /** The time over which they are counted. */
  hotKeyWindowMillis: 5_000,

  // --- changes by unsafe methods
  /**
   * How long the response to an unsafe request waits for the other shards of the region, which are milliseconds away.
   */
  forgetTimeoutMillis: 1_000,
  /**
   * How long the response to an unsafe request waits until its invalidation is accepted by a hub, which itself waits
   * for another.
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
  /** How long a shard waits for its hub before it goes on with what it knows (the route says how). */
  syncTimeoutMillis: 1_500,
} as const;
