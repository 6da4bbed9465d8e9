// An origin's *own time*: how long its response headers take when no queue delays them. Two kinds of responses show the
// own time. In the first kind, the request was sent among few others. In the second, the request was sent at the usual
// load, and took much longer than all earlier ones. A queue grows gradually, so such a jump means that a service behind
// the origin has become slower. This file reads no clock.
// **Decided: the slowest such response counts.** One fast page would otherwise throttle a healthy origin.

import type { ResponseSample } from "./recent-responses.ts";

/** A request that is one of at most this many concurrent requests has not queued at the origin. */
export const FEW = 2;
/** The origin's load counts as normal up to this multiple of its mean concurrency. */
const USUAL_SPREAD = 2;
/**
 * At normal load, latency that jumps by this factor means that the origin itself has slowed. A queue would grow
 * gradually.
 */
const JUMP = 1.3;
/** The half-life of the estimates of an origin's load and unloaded latency. */
const HALF_LIFE_MILLIS = 15_000;

export class OwnTime {
  /** The origin's latency without a queue; 0 before the first response. */
  millis = 0;
  /** The moving average of the origin's concurrent requests. */
  #load = 0;
  #learnedAt = 0;

  /**
   * The latency above which a response updates the estimate of the origin's unloaded latency. `among`: the concurrency
   * when its request was sent. `slowest`: the longest recent latency.
   */
  shownAbove(among: number, slowest: number): number {
    if (among <= FEW) return 0;
    return among <= 1 + USUAL_SPREAD * this.#load ? JUMP * slowest : Number.POSITIVE_INFINITY;
  }

  /**
   * Updates the estimates of load and unloaded latency. `slowest`: the longest recent latency, including this
   * response's.
   */
  add(
    { at, took }: ResponseSample,
    { shownAbove, slowest }: { readonly shownAbove: number; readonly slowest: number },
  ): void {
    const decay = 0.5 ** (Math.max(0, at - this.#learnedAt) / HALF_LIFE_MILLIS);
    this.#learnedAt = at;
    this.#load = decay * this.#load + (Math.min(took, this.millis) * Math.LN2) / HALF_LIFE_MILLIS;
    const shown = took > shownAbove || this.millis === 0 ? took : 0;
    this.millis = Math.max(Math.min(this.millis, slowest), decay * this.millis, shown);
  }
}
