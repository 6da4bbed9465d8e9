// Limits of `meridian chaos`.

import { MiB } from "../../../config/runtime/units.ts";

export const CHAOS_LIMITS = {
  /** How long a client waits for a response before it gives up. */
  patienceMillis: 15_000,
  /** Connections of all clients together: enough for a rate of 50 a second while nothing is answered. */
  connections: 1_000,
  /** What a client reads of a response at most. */
  bodyBytes: 4 * MiB,
  /** Requests a second from each place: more would measure the machine. */
  perSecond: 50,
  /** Seconds that a fault may last. */
  faultSeconds: 600,
} as const;
