// Limits of requests to an origin that several files read.

export const ORIGIN_LIMITS = {
  /** How long a request for an origin's `checkPath` may take: longer than a new connection across the world. */
  checkMillis: 5_000,
  /** Hosts of one origin whose failures and latencies a node remembers. Those that fail or are busy are used often. */
  hosts: 512,
  /** The part of the slots and of the queue that one page, one client, all uploads or all crawlers may take. */
  largestShare: 3 / 4,
  /** How often an edge tells a shard that it still uses a lent slot. Most responses end sooner. */
  lentSlotRenewedMillis: 2_000,
  /** Response headers that the platform may let a Durable Object wait for at once. */
  platformConnections: 6,
} as const;
