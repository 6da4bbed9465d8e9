// Limits the request rate of each client: one token bucket per client and route, full at first and refilled evenly. A
// client is an IPv4 address or an IPv6 /64. The buckets are in one isolate's memory: with several isolates a client has
// several buckets, and a full table drops the client that has been idle for longest. So this guards against a single
// client's flood; it is not a quota. Headers: Retry-After (RFC 9110 section 10.2.3), RateLimit and RateLimit-Policy
// (draft-ietf-httpapi-ratelimit-headers).

import { clientNetwork } from "../../config/runtime/geo/ip-network.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { type Bucket, type Rate, secondsUntil, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import type { EpochMillis, Seconds } from "../../config/runtime/units.ts";
import type { Actions } from "../../config/schema/action-schema.ts";
import type { HeaderLine } from "../http/headers-list.ts";
import { EDGE_LIMITS } from "../limits.ts";

type RateRule = NonNullable<Actions["rateLimit"]>;

export interface RateDecision {
  readonly kind: "taken" | "refused";
  /** How many more requests the bucket allows, rounded down. */
  readonly left: number;
  /** Seconds until one more request is allowed (refused), or until the bucket is full again (taken); rounded up. */
  readonly wait: Seconds;
}

/** The key of a client's rate-limit bucket on a route. Clients without a verified address share one bucket. */
export const rateKey = (route: string, address: string | undefined): string =>
  `${route} ${address === undefined ? "unknown" : clientNetwork(address)}`;

const fillingOf = ({ requests, perSeconds }: RateRule): Rate => ({ burst: requests, perSecond: requests / perSeconds });

/** One isolate's rate-limit buckets, one per client and route. It holds at most `limit`. */
export class RateTable {
  readonly #limit: number;
  readonly #buckets = new Map<string, Bucket>();

  constructor(limit: number = EDGE_LIMITS.rateLimitClients) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#buckets.size;
  }

  /** Returns the state of the client's bucket on a route, without counting a request. */
  peek(route: string, rate: RateRule, address: string | undefined, now: EpochMillis): RateDecision {
    const filling = fillingOf(rate);
    const { kind, bucket } = takeFrom(this.#buckets.get(rateKey(route, address)), filling, now, 0);
    return { kind, left: Math.floor(bucket.left), wait: secondsUntil(bucket, filling, rate.requests) };
  }

  /** Takes one request from the client's bucket on a route. If the clock was set back, nothing is refilled. */
  take(route: string, rate: RateRule, address: string | undefined, now: EpochMillis): RateDecision {
    const client = rateKey(route, address);
    const filling = fillingOf(rate);
    const { kind, bucket } = takeFrom(this.#buckets.get(client), filling, now);
    setLatest(this.#buckets, client, bucket, this.#limit);
    const awaited = kind === "refused" ? 1 : rate.requests;
    return { kind, left: Math.floor(bucket.left), wait: secondsUntil(bucket, filling, awaited) };
  }
}

/** The rate limit headers of a response; a refusal also says when to retry. */
export const rateHeaders = (rate: RateRule, taken: RateDecision): HeaderLine[] => [
  ["ratelimit-policy", `"client";q=${rate.requests};w=${Math.ceil(rate.perSeconds)}`],
  ["ratelimit", `"client";r=${taken.left};t=${taken.wait}`],
  ...(taken.kind === "refused" ? [["retry-after", `${taken.wait}`] as const] : []),
];
