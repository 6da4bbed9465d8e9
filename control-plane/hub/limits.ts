// Limits of a hub: of its log, of its messages to other hubs and to shards, and of receipts.

import { MiB } from "../../config/runtime/units.ts";
import { PURGE_LIMITS } from "../purge/limits.ts";

export const HUB_LIMITS = {
  // --- a shard
  /**
   * The margin added when waiting for other nodes' leases to expire. It covers 60 ms of clock drift, a clock
   * adjustment, and an edge's CPU time before sending a response (leases/lease-times.ts).
   */
  leaseMarginMillis: 400,
  /** The margin for clock drift, 3 %, when waiting for long leases or for an unreachable region. */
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
   * The maximum length of a gossip message's list of up-to-date hubs. A full list takes 8 KB. Small clusters send
   * vectors instead.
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
   * The timeout for looking up an idempotency key at other hubs. Also how long a purge waits for a new hub to join
   * before being refused.
   */
  consultTimeoutMillis: 1_000,
  /**
   * How long a hub spends fetching missing events from other hubs during a shard's sync. Shorter than the shard's
   * timeout for that sync.
   */
  wantTimeoutMillis: 700,
  /** Timeout for a shard to apply a purge. A shard that misses it must sync before it uses stored responses again. */
  applyTimeoutMillis: 1_000,
  /**
   * The timeout for telling a region's shards to bypass the shields for a changed URL. After a timeout, the visitor's
   * POST waits until the shields have the change.
   */
  unshieldTimeoutMillis: 250,
  /** The greatest clock skew between two machines that run a hub one after the other. Both clocks are synchronised. */
  restartSkewMillis: 5_000,
  /**
   * A shard reports how long edges may still release its responses from before a purge. The hub waits this much longer,
   * for clock drift and delays in transit.
   */
  sentMarginMillis: 100,
  /**
   * The padding on the lease expiry that a hub logs, so that a busy hub writes only once in this time. After a restart
   * in another isolate, the hub waits for earlier leases unless the padded expiry is `restartSkewMillis` past.
   */
  leasesNotedMillis: 10_000,
  /** The maximum number of purges in one query to another hub. */
  awaitDots: 200,
  /** The maximum number of purges whose states a hub caches. */
  receiptsRemembered: 4_096,
} as const;
