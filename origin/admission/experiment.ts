// Tests whether an origin responds sooner if it gets far fewer requests. An experiment waits until the earlier requests
// have left the origin, and then times the next ones, much as BBR probes a path's round trip.
// **Decided: experiments begin at round times of the clock.** Shards do not coordinate by messages, and a shard that
// experimented alone would only measure the queue of the other shards. This file keeps no timer and reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** The longest period for which requests are timed while concurrency is lowered as a test. */
const TIMED_MILLIS = 2_000;
/** How long concurrency stays lowered after this shard's measurement, because other shards may still be measuring. */
const LINGER_MILLIS = 500;

/** One test of whether fewer requests make an origin faster. `Sent` identifies a request at the origin. */
export class Experiment<Sent> {
  /** The lowered limit on concurrent requests that is being tested. */
  readonly max: number;
  /**
   * The slowest response's latency before concurrency was lowered, in milliseconds. `slowest` is measured afterwards.
   */
  readonly before: number;
  slowest = 0;
  readonly #earlier: Set<Sent>;
  readonly #timed = new Set<Sent>();
  #timesUntil = Number.POSITIVE_INFINITY;

  constructor(earlier: Iterable<Sent>, { max, before }: { readonly max: number; readonly before: number }) {
    this.#earlier = new Set(earlier);
    this.max = max;
    this.before = before;
  }

  sent(request: Sent, now: EpochMillis): void {
    if (this.#earlier.size >= this.max || now >= this.#timesUntil) return;
    this.#timesUntil = Math.min(this.#timesUntil, now + Math.min(TIMED_MILLIS, this.before));
    this.#timed.add(request);
  }

  /** Records that a request has ended. `took` is 0 if the request's duration says nothing about the origin. */
  ended(request: Sent, took: number): void {
    this.#earlier.delete(request);
    if (this.#timed.delete(request)) this.slowest = Math.max(this.slowest, took);
  }

  /**
   * Whether the test has ended. It waits for all measured requests, since the fast ones alone would bias the result.
   */
  isOver(now: EpochMillis): boolean {
    return now >= this.#timesUntil + LINGER_MILLIS && this.#timed.size === 0;
  }
}
