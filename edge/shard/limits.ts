// Limits of a shard: of what it stores, of fills and their bodies, of large objects, codings and leases.

import { KiB, MiB } from "../../config/units.ts";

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
  requestBytes: 28 * KiB,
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
  /**
   * Invalidations that a shard may send everywhere at once, and a second in the long run: each becomes part of every
   * hub's log.
   */
  invalidationBurst: 10,
  invalidationsPerSecond: 1,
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
  /** Slots for the URLs of which edges may have copies, by hash. If two share one, a change may wait without need. */
  copiedUrls: 16_384,
  /** How long a shard assumes copies of a response after it has permitted one: longer than edges use them. */
  copiedSeconds: 90,
  /**
   * A URL that was changed by an unsafe method is not copied for this time, so the next change need not wait for edges.
   */
  changedUncopiedSeconds: 60,
  /** Changes that an edge can catch up on. One that has missed more deletes its copies. */
  edgeChanges: 512,
  /** Characters of their URLs and groups, with the same effect beyond it: a client chooses how long a URL is. */
  edgeChangesCharacters: 256 * KiB,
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
