// Limits of a hub: of its log, of its messages to other hubs and to shards, and of receipts.

import { MiB } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../purge/limits.ts";

export const HUB_LIMITS = {
  // --- a shard
  /**
   * The margin added when waiting for other nodes' leases to expire. Two clocks may drift apart by 60 ms over a lease.
   * The rest is for a clock that is adjusted, and for an edge that computes before it sends (leases/lease-times.ts).
   */
  leaseMarginMillis: 400,
  /** The fraction that is added to longer waits for leases: two clocks may drift apart by 3 %. */
  driftMargin: PURGE_LIMITS.driftMargin,
  /**
   * How long a shard's request for a lease waits for responses from other hubs: two of the longest round trips on
   * earth.
   */
  hearTimeoutMillis: 800,
  /** A hub that failed to respond is queried again after this long; until then no request waits for it. */
  hearRetryMillis: 1_000,

  // --- a hub
  /**
   * A purge with more scopes counts as large, and lists read only its summary (purge-summary.ts). A hundred smaller
   * purges take less than a megabyte.
   */
  fewScopes: 100,
  /**
   * The maximum number of events in a hub's log, and its approximate maximum size; beyond either, older events are
   * dropped down to about half. Even at tens of purges a second, a region can catch up after an outage of minutes.
   */
  logEvents: 20_000,
  logBytes: 16 * MiB,
  /**
   * The maximum number of valid tokens created at run time. Each isolate of the control API fetches them all, up to
   * once a second.
   */
  tokens: 256,
  /**
   * The maximum number of hubs that one gossip message lists as having all the sender's events: 8 KB. Used only with
   * many hubs.
   */
  gossipHolders: 256,
  /** The maximum number of events and bytes in one message between hubs: a peer far behind catches up in several. */
  gossipBatchEvents: 1_000,
  gossipBatchBytes: 2 * MiB,
  /**
   * The maximum number of messages in flight to a responding peer: as many as are sent during the longest round trip. A
   * failing peer gets one at a time.
   */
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
  /** The greatest clock skew between two machines that run a hub one after the other. Both clocks are synchronised. */
  restartSkewMillis: 5_000,
  /**
   * Added when the hub waits until edges can no longer release responses that shards sent before a purge. It covers
   * clock drift over a second, and a pause in transit.
   */
  sentMarginMillis: 100,
  /**
   * How far ahead a hub logs the end of its leases, so that a busy hub writes only once in this time. A hub that was
   * idle for this long, plus a lease and `restartSkewMillis`, need not wait for earlier leases when it restarts in
   * another isolate.
   */
  leasesNotedMillis: 10_000,
  /** The maximum number of purges in one query to another hub. */
  awaitDots: 200,
  /** The maximum number of purges whose states a hub caches. */
  receiptsRemembered: 4_096,
} as const;
