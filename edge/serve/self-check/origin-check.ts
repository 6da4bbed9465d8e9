// Compares a response that was served from a cache with the origin's current response. They differ if the origin has
// published something without a purge, which nobody would notice otherwise until the response expires.

import { addMillis, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { HeadersList } from "../../http/headers-list.ts";
import { isOriginError } from "../../http/store.ts";
import { versionOf } from "../../http/validate.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import type { AdmittedRequest } from "../../request/admit.ts";
import { withoutCredentials } from "../../request/keyed-headers.ts";
import { fillFor } from "../../sharing/guest-cookies.ts";
import { wholeStatus } from "../../sharing/outline.ts";
import { visitorOf } from "../../sharing/visitor.ts";
import type { Answered } from "../../tier/wire.ts";

/** The parts of a response that are needed to compare its versions. */
export interface ComparedResponse {
  readonly status: number;
  readonly headers: HeadersList;
  readonly answered: Answered;
}

/** Occasionally samples one of the responses that were served from a cache. */
export class OriginSample {
  readonly #random: () => number;
  #dueAt: EpochMillis | undefined;
  #responses = 0;

  /** `random` returns numbers from 0 up to, but not including, 1. */
  constructor(random: () => number) {
    this.#random = random;
  }

  /** Counts a response, and returns whether it is time to take a sample. */
  isDue(now: EpochMillis): boolean {
    this.#responses += 1;
    this.#dueAt ??= this.#next(now);
    return now >= this.#dueAt && this.#responses >= EDGE_LIMITS.originCheckHits;
  }

  /** Records that a hit is being compared with the origin. Returns the number of hits since the previous comparison. */
  take(now: EpochMillis): number {
    const responses = this.#responses;
    this.#responses = 0;
    this.#dueAt = this.#next(now);
    return responses;
  }

  /**
   * When the next sample is due. The time is random, so that isolates that start together, as after a deploy, contact
   * the origin at different times.
   */
  #next(now: EpochMillis): EpochMillis {
    return addMillis(now, millis(EDGE_LIMITS.originCheckMillis * (1 + this.#random())));
  }
}

/** Whether the origin can confirm that a response is still current, without sending the response again. */
export const isComparable = (
  { method, content, admitted }: AdmittedRequest,
  { answered, headers }: ComparedResponse,
): boolean =>
  method === "GET" &&
  content === undefined &&
  admitted.route.clientCacheControl !== "ignore" &&
  answered.outcome === "hit" &&
  versionOf(headers) !== undefined;

/**
 * Builds a `no-cache` request that revalidates a hit with the origin. The client's credentials are removed. With them,
 * the response would be private, and might renew a session whose new cookie nobody gets.
 */
export function confirming(serving: AdmittedRequest): AdmittedRequest {
  const { admitted } = serving;
  const shared = withoutCredentials(serving.headers, admitted.route, admitted.url);
  const headers = shared.only((name) => name !== "range" && !name.startsWith("if-"));
  headers.set("cache-control", "no-cache");
  return { ...serving, headers, sharing: { fill: fillFor(visitorOf(serving.headers, admitted, admitted.route)) } };
}

/**
 * Compares a stored response with the response to the `confirming` request. "failed" means that the origin sent no
 * usable response.
 */
export function compareVersions(stored: ComparedResponse, present: ComparedResponse): "same" | "different" | "failed" {
  const { outcome } = present.answered;
  if (outcome === "revalidated") return "same";
  if (isOriginError(present.status) || (outcome !== "miss" && outcome !== "collapsed")) return "failed";
  const isSame =
    wholeStatus(present.status) === wholeStatus(stored.status) &&
    versionOf(present.headers) === versionOf(stored.headers);
  return isSame ? "same" : "different";
}
