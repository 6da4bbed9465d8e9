// Limits of gossip: fan-out and repairs.

export const GOSSIP_LIMITS = {
  /** The longest time between repairs while a hub lacks events: a region that returns is updated by then. */
  gossipRepairMostMillis: 60_000,
} as const;
