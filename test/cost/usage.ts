// What the platform bills, counted: requests by kind, the time for which objects are billed, and rows.

/**
 * The kinds of requests to objects. A shield is a shard or a fetcher that a shard fetches from; a lease is one that an
 * edge renews while its copies are served; a touch is the heartbeat's request to a shard.
 */
export const KINDS = ["shard", "lease", "shield", "hub", "meter", "alarm", "touch"] as const;
export type Kind = (typeof KINDS)[number];

export class Usage {
  workerRequests = 0;
  /** The client requests that were served from copies. */
  edgeHits = 0;
  /** The requests to shards whose response had no body, because the edge had that body. */
  confirmations = 0;
  readonly requests: Record<Kind, number> = { shard: 0, lease: 0, shield: 0, hub: 0, meter: 0, alarm: 0, touch: 0 };
  /** Requests of Workers and objects to others and to origins. */
  subrequests = 0;
  /** Milliseconds for which objects were active, or kept from hibernating, by kind. */
  readonly activeMillis: Record<"shard" | "hub" | "meter", number> = { shard: 0, hub: 0, meter: 0 };
  /** Deleted rows count as well. */
  rowsWritten = 0;
  rowsRead = 0;
}
