// The limits of edges and shards that several files read, or that tests replace. Every other limit is defined in the
// file that uses it.

import { LIMITS } from "../config/limits.ts";
import { KiB, MiB } from "../config/runtime/units.ts";

/** Limits for requests to regions and tiers, and for what an isolate keeps in addition to its shards' entries. */
export const EDGE_LIMITS = {
  // --- versions of the configuration
  /**
   * How many versions of the configuration an isolate keeps in memory, besides the compiled one. Two are in use during
   * a rollout, and slow edges still use earlier ones.
   */
  versionsKnown: 4,

  // --- WebSocket handshakes for URLs that may be stored pages
  /**
   * Only a few WebSocket handshakes for a URL are tried at a time. One without a response frees its slot after this
   * time, because some servers never respond to a wrong handshake.
   */
  handshakeAttemptMillis: 2_000,
  /**
   * Only a few WebSocket handshakes for a URL are tried at a time. A handshake that gets a page blocks its slot for
   * this long, which may delay a newly deployed WebSocket.
   */
  handshakePageMillis: 10_000,
  /**
   * How long a WebSocket handshake waits for its turn among those for the same URL. Client libraries give up at about
   * this time.
   */
  handshakeWaitMillis: 20_000,

  // --- requests that go straight to the origin
  /**
   * How long the response to a POST or the like waits for the region to invalidate the changed URLs. That includes the
   * region's other shards and, if the change is sent everywhere, its hub.
   */
  changeReportMillis: 7_000,

  // --- shards and shields that get more requests than they can process
  /**
   * A shard counts as having a queue if its responses take longer than this. Load shedding aims at this delay, twice
   * the longest round trip between regions.
   */
  queuedMillis: 600,

  // --- requests of an edge that wait for each other
  /**
   * How many equal requests an edge sends to a shard at once if it may not keep a copy of the response. Further ones
   * wait for these.
   */
  leadersOfHits: 16,
  /** How often a fetching request sends a heartbeat to the equal requests that wait for its response. */
  slotRenewedMillis: 1_000,
  /** How many times one request may fetch on behalf of a crowd, if the region keeps timing out or is overloaded. */
  leaderAttempts: 3,
  /**
   * The longest interval at which a request in a long waiting list checks whether the request that it waits for has
   * vanished.
   */
  lineCheckedMillis: 10_000,

  // --- regions that fail
  /** How long a failed or slow region comes last in the order, until one request tries it. */
  regionAvoidedMillis: 5_000,
  /**
   * Timeout for probing a silent shard during a request that must reach the origin only once (upstream/only-once.ts).
   * If a region vanishes, visitors wait this long for an uncached page.
   */
  slowProbeMillis: 4_000,
  /** The minimum network time for a region's response to count as slow. */
  slowFromMillis: 300,
  /** The maximum number of regions that one request tries. */
  regionAttempts: 3,
  /**
   * The most times that a request is sent to one region, if the lease keeps expiring before the response arrives. The
   * second time is usually a hit, which takes only the round trip.
   */
  regionSends: 2,

  // --- copies
  /** The largest body that an edge copies. */
  copyBytes: 2 * MiB,
  /** The longest that a data centre's store retains a copy. */
  copyStoredMillis: 86_400_000,
  /** The memory for all copies in one isolate. */
  copiesBytes: LIMITS.memoryFixed.copies,

  // --- the store of a data centre
  /**
   * Timeout for reading metadata from the data centre's store. The body gets this time again, plus this time per MiB.
   * Beyond that, a shard would usually be faster.
   */
  storeReadMillis: 100,
  /** Timeout for a write to the data centre's store. No client waits for it. */
  storeWriteMillis: 5_000,
  /** How long an isolate stops using its data centre's store after repeated failures. */
  storePauseMillis: 10_000,

  // --- what is requested most
  /**
   * The maximum number of names, such as URLs or tags, that an isolate counts in a top list between two reports. Each
   * takes about 300 bytes. The lists of paths have their own limits.
   */
  topNames: 64,

  // --- checks of own responses against complete purges
  /**
   * How often an isolate fetches recently completed purges from a hub, to verify that it serves no purged response. A
   * thousand isolates send under two requests a second.
   */
  selfCheckMillis: 600_000,
  /** The least time between an isolate's comparisons of stored responses with their origins. */
  originCheckMillis: 300_000,
  /**
   * The least number of hits between an isolate's comparisons of stored responses with the origin. Each costs up to two
   * requests, so they add at most 1 %.
   */
  originCheckHits: 200,

  // --- bodies and keys
  /**
   * Chunk size for reading another node's body. It takes an eighth of the processor time of the runtime's default, 4
   * KiB.
   */
  bodyReadBytes: 64 * KiB,
  /** Chunk size for reading a large object from its origin, and for reading stored segments. */
  segmentReadBytes: 256 * KiB,

  /** The largest object that is stored whole. A larger one without segments is forwarded and not stored. */
  entryBytes: 8 * MiB,
  /**
   * The maximum length of a request header that selects a cached response, and of all `key.cookies` together. Longer
   * values bypass the cache. Next.js's router sends a header of several hundred characters.
   */
  selectingCharacters: 1_024,

  // --- compression
  /** The minimum size of text that is compressed. Anything shorter fits into one packet anyway. */
  compressFromBytes: 1 * KiB,

  // --- actions of a route
  /**
   * How many clients an isolate tracks for rate limits; the one idle for longest is dropped first. Each takes up to 180
   * bytes.
   */
  rateLimitClients: 24_000,
  /**
   * How long an edge waits for a shard to give a visitor a turn in a waiting room. That shard may be on the other side
   * of the earth.
   */
  turnTimeoutMillis: 3_000,
} as const;

/** Limits of a shard: of what it stores, of fetches and their bodies, of large objects, encodings and leases. */
export const SHARD_LIMITS = {
  // --- a request on its way
  /**
   * The maximum number of fetches for one request if their responses turn out unusable, as after a purge. Then the
   * client gets a 503.
   */
  fetchAttempts: 3,

  // --- fetches and large objects
  /**
   * How long a shard keeps a large download open for the request for its next segment. A client at 1 Mbit/s needs
   * almost that long for one segment.
   */
  bodyLingersMillis: 10_000,
  /**
   * The maximum number of segments that are looked up in the cache before a large response begins. By default, a
   * region's disks hold no more.
   */
  surveyedSegments: 4_096,
  /** Timeout for querying a shard about which segments it has stored: a round trip to the farthest region. */
  heldTimeoutMillis: 500,
  /**
   * How long requests wait for a whole body that is checked before sharing: for CSRF tokens, or against another
   * visitor's response.
   */
  contentMillis: 5_000,
  /** The maximum number of flights in one shard. Beyond it, requests get a 503. */
  flights: 4_096,

  // --- what memory is worth keeping
  /**
   * The weight of size against frequency in eviction. At 1 only small entries would stay, and at 0 size would not
   * matter.
   */
  sizeExponent: 0.35,

  // --- keys that have moved
  /** How long a shard waits for what the earlier owner of a key has stored, before it fetches from the next tier. */
  earlierOwnerMillis: 1_000,

  // --- hot keys
  /** The requests a second above which a shard looks for hot keys. A shard can serve about a thousand. */
  busyPerSecond: 100,
  /** To find hot keys, a shard counts one in this many requests. */
  hotKeySampling: 4,
  /** The period over which requests are counted to find hot keys. */
  hotKeyWindowMillis: 5_000,

  // --- changes by unsafe methods
  /** How long the response to a POST or the like waits for the region's other shards to invalidate the URL. */
  forgetTimeoutMillis: 1_000,
  /**
   * How long the response to an unsafe request waits until its invalidation is accepted by a hub, which in turn waits
   * for a second hub.
   */
  invalidationTimeoutMillis: 3_000,
  /**
   * How long another tier may still release a response after a shard has sent it. This is just enough for any network
   * path, and no more, because each purge must wait this long to count as applied.
   */
  sentValidMillis: 1_000,
  /**
   * The maximum number of URLs and cache groups that an isolate records as possibly copied by edges. After an overflow,
   * the next change makes edges revalidate all their copies.
   */
  copiedUrls: 32_768,
  /**
   * A URL that was changed by an unsafe method is not copied for this time, so the next change need not wait for edges.
   */
  changedUncopiedMillis: 60_000,
  /** Timeout for a shard's calls to its hub, such as to renew a lease, and for sending purges to a shield. */
  syncTimeoutMillis: 1_500,
} as const;
