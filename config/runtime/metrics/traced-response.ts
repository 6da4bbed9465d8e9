// A tier's record of a response, which can be looked up by its request's id. Shards keep the records of their latest
// responses in memory. A record has no body and nothing about the client.

import type { Millis } from "../units.ts";
import type { TailLine } from "./tail.ts";

export interface TracedResponse extends Pick<TailLine, "requestId" | "at" | "method" | "route" | "status"> {
  /** Who responded: an edge to its client, a shard to an edge, or a shield to another shard. */
  readonly tier: "edge" | "shard" | "shield";
  /** The normalized URL, shortened to `TRACED_CHARACTERS`. */
  readonly url: string;
  /** How the request was served and by which tier, as metrics name them. */
  readonly outcome: string;
  readonly by: string;
  /** Why the request missed the cache (../explain/causes.ts). */
  readonly cause?: string;
  /** The members of `Cache-Status` up to this tier, nearest to the origin first. */
  readonly cacheStatus: readonly string[];
  readonly timings: Readonly<Partial<Record<"route" | "shard" | "shield" | "origin", Millis>>>;
  readonly ageSeconds?: number;
}
