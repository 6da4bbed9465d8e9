// Limits *catch-up fills*, with which a shard later stores the files that it has handed over (handover.ts). Many such
// files are never requested again, and storing all would raise the platform's bill by a fifth. Popular files get stored
// anyway (recent-handovers.ts).

/** A shard begins a catch-up fill only with fewer flights than this: about a second's work with a distant shield. */
export const MAX_FLIGHTS_TO_CATCH_UP = 16;
export const CATCH_UP_RATE = { burst: 16, perSecond: 1 / 30 } as const;
