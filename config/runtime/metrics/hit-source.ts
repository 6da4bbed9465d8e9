// Where a hit was served, in the words that all reports use. The three differ in what the client waits for: nothing
// beyond its data centre, a round trip to the region, or that round trip and the body's transfer.

/**
 * `edge`: from a copy in the client's data centre, under a lease. `confirmed`: from such a copy, once its shard had
 * confirmed it. `region`: from a shard or a shield.
 */
export const HIT_SOURCES = ["edge", "confirmed", "region"] as const;
export type HitSource = (typeof HIT_SOURCES)[number];

/** The text that reports show for each source of a hit. */
export const HIT_TEXTS: Readonly<Record<HitSource, string>> = {
  edge: "at the edge",
  confirmed: "at the edge, confirmed",
  region: "in the region",
};
