// Limits of requests to an origin.

import { KiB } from "../config/runtime/units.ts";

export const ORIGIN_LIMITS = {
  /** How long a request for an origin's `checkPath` may take: longer than a new connection across the world. */
  checkMillis: 5_000,
  /** The part of the slots and of the queue that one page, one client or all uploads may take. */
  largestShare: 3 / 4,
  /** The shortest round of answers by which the concurrency limit moves: one pause must not look like a slow origin. */
  latencyRoundMillis: 250,
  /** Response headers that the platform may let a Durable Object wait for at once. */
  platformConnections: 6,
  /**
   * Uploads whose beginnings one origin client reads at once, in total and per client: more than a browser has
   * connections.
   */
  uploadHeads: 64,
  uploadHeadsOfClient: 16,
  /**
   * A body up to this length is read at once if it arrives within this time after its header. It would otherwise cost
   * more to pass on than to store.
   */
  earlyBodyBytes: 64 * KiB,
  earlyBodyMillis: 25,
  /** The precision of a body's timeouts at an edge. A silent event stream wakes its isolate this often. */
  directTickMillis: 400,
} as const;
