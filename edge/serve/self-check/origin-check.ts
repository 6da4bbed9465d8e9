// Compares what a store has answered with what the origin sends now. They differ if the origin has published something
// without a purge, which nobody would notice otherwise until the response expires.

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

/** A response, as far as versions of it are compared. */
export interface ComparedResponse {
  readonly status: number;
  readonly headers: HeadersList;
  readonly answered: Answered;
}

/** Chooses one of the responses from stores now and then. */
export class OriginSample {
  readonly #random: () => number;
  #dueAt: EpochMillis | undefined;
  #responses = 0;

  /** `random` returns numbers from 0 up to, but not including, 1. */
  constructor(random: () => number) {
    this.#random = random;
  }

  /** Counts a response, and returns whether it is time to take one. */
  isDue(now: EpochMillis): boolean {
    this.#responses += 1;
    this.#dueAt ??= this.#next(now);
    return now >= this.#dueAt && this.#responses >= EDGE_LIMITS.originCheckHits;
  }

  /** Takes the response that was counted last. Returns for how many it stands: all since the one before. */
  take(now: EpochMillis): number {
    const responses = this.#responses;
    this.#responses = 0;
    this.#dueAt = this.#next(now);
    return responses;
  }

  /** Isolates that start together, as after a deploy, ask at different times. */
  #next(now: EpochMillis): EpochMillis {
    return addMillis(now, millis(EDGE_LIMITS.originCheckMillis * (1 + this.#random())));
  }
}

/** Whether the origin can say if a response is its present one, without sending it again. */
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
 * The same request, but the origin must confirm the response. It has none of the client's credentials: with
 * them, the origin would send that client's own response, and might renew a session whose new cookie nobody gets.
 */
export function confirming(serving: AdmittedRequest): AdmittedRequest {
  const { admitted } = serving;
  const shared = withoutCredentials(serving.headers, admitted.route, admitted.url);
  const headers = shared.only((name) => name !== "range" && !name.startsWith("if-"));
  headers.set("cache-control", "no-cache");
  return { ...serving, headers, sharing: { fill: fillFor(visitorOf(serving.headers, admitted, admitted.route)) } };
}

/** Compares a stored response with the one to the confirming request. "failed": the origin gave no usable one. */
export function compareVersions(stored: ComparedResponse, present: ComparedResponse): "same" | "different" | "failed" {
  const { outcome } = present.answered;
  if (outcome === "revalidated") return "same";
  if (isOriginError(present.status) || (outcome !== "miss" && outcome !== "collapsed")) return "failed";
  const isSame =
    wholeStatus(present.status) === wholeStatus(stored.status) &&
    versionOf(present.headers) === versionOf(stored.headers);
  return isSame ? "same" : "different";
}
