// Limits of a hub: of its log, of its messages to other hubs and to shards, and of receipts.

import { MiB } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../purge/limits.ts";

export const HUB_LIMITS = {
  // --- a shard
  /**
   * Added when waiting for other nodes' leases to expire. Two clocks may drift apart by 60 ms over a lease. The rest is
   * for a clock that is set, and for an edge that computes before it sends (leases/lease-times.ts).
   */
  leaseMarginMillis: 400,
  /** Added to longer times, as a share of them: two clocks may drift apart by 3 %. */
  driftMargin: PURGE_LIMITS.driftMargin,
  /** How long a sync waits for hubs that were not heard recently: two of the longest round trips on earth. */
  hearTimeoutMillis: 800,
  /** A hub that failed to respond is queried again after this long; until then no request waits for it. */
  hearRetryMillis: 1_000,

  // --- a hub
  /**
   * Scopes of a purge that lists read whole (purge-summary.ts): those of a hundred purges are then less than a megabyte.
   */
  fewScopes: 100,
  /**
   * The most events in a hub's log, and about the most bytes; beyond either, older events are dropped down to about
   * half. A region that returns after minutes finds what it missed at tens of purges a second.
   */
  logEvents: 20_000,
  logBytes: 16 * MiB,
  /**
   * Tokens that were created at run time and are valid: isolates of the control API get all of them each second in
   * which they need them.
   */
  tokens: 256,
  /** With many hubs: how many of them one message lists as having all of the sender's events; 8 KB. */
  gossipHolders: 256,
  /** Events and bytes of one message between hubs: a peer far behind catches up in several. */
  gossipBatchEvents: 1_000,
  gossipBatchBytes: 2 * MiB,
  /** Messages in flight to one peer, or one if it fails: as many as their pauses fit into the longest round trip. */
  gossipInFlight: 16,
  /** Timeout for a peer's response to one message. */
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
  /** How long lease holders may take to acknowledge unshielded URLs. Then the POST waits for the shields instead. */
  unshieldTimeoutMillis: 250,
  /** How far the clocks of two machines may differ on which a hub runs one after the other: both are synchronised. */
  restartSkewMillis: 5_000,
  /** Added when a hub waits for responses that shards have sent: two clocks over a second, and a pause on the way. */
  sentMarginMillis: 100,
  /**
   * How far ahead a hub writes down until when leases may exist. A busy hub writes one row in this time. A hub that
   * restarts in another isolate later than that after its last lease or purge need not wait for any.
   */
  leasesNotedMillis: 10_000,
  /** Purges in one query for their states. */
  awaitDots: 200,
  /** Purges whose states in other regions are cached. */
  receiptsRemembered: 4_096,
} as const;
