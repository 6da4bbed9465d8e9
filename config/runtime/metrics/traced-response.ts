// Records of recent responses, which can be looked up by their request's id. Shards keep the records of their own
// responses, and meters those of edges. A record has no body and nothing about the client.

import type { EpochMillis, Millis } from "../units.ts";

export interface TracedResponse {
  readonly requestId: string;
  readonly at: EpochMillis;
  /** Who responded: an edge to its client, a shard to an edge, or a shield to another shard. */
  readonly tier: "edge" | "shard" | "shield";
  readonly method: string;
  /** The normalized URL, shortened to `TRACED_CHARACTERS`. */
  readonly url: string;
  readonly route: string;
  readonly status: number;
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

/** The last responses, in bounded memory. Each kind has its own list, so a frequent kind does not displace a rare one. */
export class RecentResponses {
  readonly #lists: readonly { readonly max: number; readonly responses: TracedResponse[] }[];
  readonly #kindOf: (response: TracedResponse) => number;

  /** `max` has the limit for each kind of response, and `kindOf` returns a response's index in `max`. */
  private constructor(max: readonly number[], kindOf: (response: TracedResponse) => number) {
    this.#lists = max.map((max) => ({ max, responses: [] }));
    this.#kindOf = kindOf;
  }

  /**
   * A store for edges' responses, with up to `max` each of 5xx, 4xx and others. So a flood of refusals does not
   * displace a rare 502.
   */
  static byStatus(max: number): RecentResponses {
    return new RecentResponses([max, max, max], ({ status }) => (status >= 500 ? 0 : status >= 400 ? 1 : 2));
  }

  /**
   * A store for shards' responses, with a separate limit for hits. Hits are far more frequent than the others, and less
   * informative.
   */
  static byOutcome(hits: number, others: number): RecentResponses {
    return new RecentResponses([hits, others], ({ outcome }) => (outcome === "hit" ? 0 : 1));
  }

  add(response: TracedResponse): void {
    const list = this.#lists[this.#kindOf(response)];
    if (list !== undefined && list.responses.push(response) > list.max) list.responses.shift();
  }

  /** Removes and returns up to `max` responses. In a `byStatus` store, 5xx come first, then 4xx. */
  take(max: number): TracedResponse[] {
    const taken: TracedResponse[] = [];
    for (const { responses } of this.#lists) taken.push(...responses.splice(0, max - taken.length));
    return taken;
  }

  find(requestId: string): TracedResponse[] {
    return this.#lists.flatMap(({ responses }) => responses.filter((response) => response.requestId === requestId));
  }
}
