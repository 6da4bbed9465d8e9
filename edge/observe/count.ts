// What requests add to the metrics. tally.worker.ts sends the numbers.

import type { Tally } from "../../config/metrics/tally.ts";
import { type Millis, toSeconds } from "../../config/units.ts";
import type { Fields } from "../http/fields.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Answered, ResponseFacts } from "../tier/wire.ts";

export interface CountedResponse {
  readonly route: string;
  readonly status: number;
  readonly answered: { readonly outcome: Answered["outcome"]; readonly by: Answered["by"] } | undefined;
  /** The body's length, if it was known in advance. */
  readonly bytes: number | undefined;
  /** Why it is our own answer: the code of a refusal or an error, `redirect` or `preflight`. */
  readonly code?: string;
  /** The answer of a shard or an origin; absent if it is our own. */
  readonly given?: {
    readonly fields: Fields;
    readonly facts?: ResponseFacts | undefined;
    /** From sending the request to the region or origin until the response's header. */
    readonly took: Millis;
  };
  /** The shard counts the origin of its bytes itself. */
  readonly inSegments?: true | undefined;
  /** From the request's arrival to the response's header. */
  readonly took: Millis;
  /** Withheld request fields that the origin varies by, under the names by which they are counted. */
  readonly withheld?: readonly string[];
}

/** Requests that differ only in their bytes. */
interface RequestGroup {
  readonly like: Pick<CountedResponse, "route" | "status" | "answered" | "inSegments">;
  requests: number;
  bytes: number;
}

/**
 * Adds up requests until their counts are sent. Busy isolates answer most requests in the same way, and a request that
 * is like an earlier one costs one look-up instead of one for each series.
 */
export class RequestSums {
  readonly #tally: Tally;
  readonly #groups = new Map<string, RequestGroup>();

  constructor(tally: Tally) {
    this.#tally = tally;
  }

  /** Counts a request. Its bytes are counted only if the length is announced. */
  add({ route, status, answered, bytes = 0, inSegments, took, withheld = [] }: CountedResponse): void {
    const name = `${answered?.outcome} ${answered?.by} ${status} ${inSegments} ${route}`;
    let group = this.#groups.get(name);
    if (group === undefined) {
      if (this.#groups.size >= EDGE_LIMITS.requestGroups) this.flush();
      group = { like: { route, status, answered, inSegments }, requests: 0, bytes: 0 };
      this.#groups.set(name, group);
    }
    group.requests += 1;
    group.bytes += bytes;
    this.#tally.observe("meridian_time_to_first_byte_seconds", { tier: answered?.by ?? "none" }, toSeconds(took));
    for (const field of withheld) this.#tally.count("meridian_vary_withheld_total", { route, field });
  }

  /** Moves everything to the tally. Call it before the tally is sent. */
  flush(): void {
    for (const group of this.#groups.values()) count(this.#tally, group);
    this.#groups.clear();
  }
}

function count(tally: Tally, { like, requests, bytes }: RequestGroup): void {
  const { route, status, answered, inSegments } = like;
  const tier = answered?.by ?? "none";
  const outcome = answered?.outcome ?? "error";
  const statusClass = `${Math.floor(status / 100)}xx` as "2xx";
  tally.count("meridian_requests_total", { tier, outcome, status: statusClass, route }, requests);
  if (outcome === "collapsed") tally.count("meridian_coalesced_followers_total", { tier: "shard" }, requests);
  tally.count("meridian_client_bytes_total", { route }, bytes);
  const source = inSegments ? undefined : sourceOf(outcome);
  if (source !== undefined) tally.count("meridian_body_bytes_total", { route, source }, bytes);
}

/** Whether the bytes were stored or fetched; undefined for our own responses. */
function sourceOf(outcome: Answered["outcome"]): "stored" | "fetched" | undefined {
  switch (outcome) {
    case "hit":
    case "stale":
    case "revalidated":
      return "stored";
    case "miss":
    case "partial":
    case "collapsed":
    case "bypass":
      return "fetched";
    case "refused":
    case "error":
      return undefined;
  }
}
