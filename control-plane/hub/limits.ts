// Limits of a hub: of its log, of its messages to other hubs and to shards, and of receipts.

import { MiB } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../purge/limits.ts";

export const HUB_LIMITS = {
  // --- a shard
  /**
   * Added when waiting for other nodes' leases to expire. Two clocks may drift apart by 60 ms over a lease. The rest is
   * for computing: a clock stands still until the node's next input or output, at the hub that waits as at the shard
   * with the lease.
   */
  leaseMarginMillis: 400,
  /** Added to longer times, as a share of them: two clocks may drift apart by 3 %. */
  driftMargin: PURGE_LIMITS.driftMargin,
  /** How long a sync waits for hubs that were not heard recently: two of the longest round trips on earth. */
  hearTimeoutMillis: 800,
  /** A hub that failed to answer is queried again after this long; until then no request waits for it. */
  hearRetryMillis: 1_000,

  // --- a region's shards
  /**
   * How long the new owner of a key asks the earlier one for what it lacks. What is requested less often than that is
   * fetched from the origin once more. Meanwhile, each miss of a key that has moved costs a request to another shard.
   */
  ringOverlapMillis: 3_600_000,

  // --- changes by unsafe methods that become purges
  /** Such purges that a hub logs at once, and a second in the long run. Further changes share a later purge. */
  owedBurst: 10,
  owedPerSecond: 1,
  /** A larger purge counts as several, by its size. */
  owedPurgeBytes: 4_096,
  /** The pause between purges with widened scopes, which invalidate pages that nobody has changed. */
  widenedPurgeMillis: 60_000,
  /**
   * How many times slower both are for regions whose hubs are silent. A day of that takes 1,440 of `logEvents`, and
   * 6 MB of `logBytes` at most.
   */
  heldSlowdown: 60,
  /** The pause between queries to such a hub: after a recent change, and at most. */
  awayProbeMillis: 2_000,
  awayProbeMostMillis: 30_000,

  // --- a hub
  /**
   * Scopes of a purge that a list with `scopes=few` includes: those of a hundred purges are then less than a megabyte.
   */
  fewScopes: 100,
  /**
   * The most events in a hub's log, and about the most bytes; beyond either, older events are dropped down to about
   * half. A region that returns after minutes finds what it missed at tens of purges a second.
   */
  logEvents: 20_000,
  logBytes: 16 * MiB,
  /**
   * A hub that reads more than this share of `logEvents` when it starts, 200 events, writes a checkpoint for its next
   * starts. A row that is written costs as much as a thousand that are read.
   */
  checkpointShare: 0.01,
  /**
   * Tokens that were created at run time and are valid: isolates of the control API get all of them each second in
   * which they need them.
   */
  tokens: 256,
  /** How many tokens may have created each other in a row. Each keeps the names of those before it. */
  tokenCreators: 8,
  /** With many hubs: how many of them one message lists as having all of the sender's events; 8 KB. */
  gossipHolders: 256,
  /** Events and bytes of one message between hubs: a peer far behind catches up in several. */
  gossipBatchEvents: 1_000,
  gossipBatchBytes: 2 * MiB,
  /** Messages of one exchange, each way; the next repair sends the rest. */
  gossipRounds: 64,
  /**
   * The pause between two messages to one peer. New events are batched meanwhile: hundreds a second take fifty
   * messages.
   */
  gossipPauseMillis: 20,
  /**
   * Events older than this count as delivered by their own hub: longer than any message takes, shorter than a repair
   * waits.
   */
  gossipSettledMillis: 1_000,
  /** Messages in flight to one peer, or one if it fails: as many as such pauses fit into the longest round trip. */
  gossipInFlight: 16,
  /** Timeout for a peer's answer to one message. */
  peerTimeoutMillis: 2_000,
  /** How long to wait for another hub to store a purge before it is refused as not durable. */
  durableTimeoutMillis: 2_500,
  /**
   * How long to wait for other hubs to look up an idempotency key, and for a new hub to join before it refuses a purge.
   */
  consultTimeoutMillis: 1_000,
  /** How long a sync may request missing events from other hubs: less than the shard waits. */
  wantTimeoutMillis: 700,
  /** Timeout for a shard to apply a purge. A shard that misses it must sync before it uses stored responses again. */
  applyTimeoutMillis: 1_000,
  /**
   * The shortest time between two purges whose entries are counted: each shard scans all its entries, and idle ones
   * wake up.
   */
  countEntriesMillis: 1_000,
  /** How long a change by an unsafe method waits for a lease holder's answer, before it waits for its lease instead. */
  tellChangesMillis: 250,
  /** Messages in a row to a shard that makes no progress. */
  applyRounds: 4,
  /** How far the clocks of two machines may differ on which a hub runs one after the other: both are synchronised. */
  restartSkewMillis: 5_000,
  /** Added when a hub waits for responses that shards have sent: two clocks over a second, and a pause on the way. */
  sentMarginMillis: 100,
  /** Acknowledgements of one isolate that wait for such responses; beyond it, the last two count together. */
  acknowledgements: 16,
  /**
   * How far ahead a hub writes down until when leases may exist. A busy hub writes one row in this time. A hub that
   * restarts in another isolate later than that after its last lease or purge need not wait for any.
   */
  leasesNotedMillis: 10_000,
  /**
   * For this share of a long lease, further permits count as lacking the same purges. A purge waits that much longer,
   * and the log has about 20 entries for them, however many purges arrive.
   */
  longLeaseShare: 0.05,
  /** How often a hub with traffic sends its claim to hubs that have not returned it: they are down, or older. */
  claimRetryMillis: 5_000,
  /** How long one query for a purge's state is held open; it is repeated until the client's time is up. */
  awaitSliceMillis: 1_000,
  /** How late the answer to a query may arrive that was held open until its timeout: the longest round trip. */
  awaitLateMillis: 500,
  /** Queries for purges' states that are held open at once, one per region: enough for nine regions. */
  awaitConcurrency: 8,
  /** Purges in one such query. */
  awaitDots: 200,
  /** Purges whose states in other regions are cached. */
  receiptsRemembered: 4_096,
  /** Purges of which a hub remembers that they had older scopes widened, for repetitions of their requests. */
  widenedPurges: 64,
  /** Purges scanned for one page of a list that is filtered by state. */
  receiptsScanned: 1_000,
} as const;
