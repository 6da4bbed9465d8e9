// Tries whether an origin answers sooner if it gets far fewer requests. A trial waits until the earlier requests have
// left the origin, and then times the next ones, much as BBR probes a path's round trip.
// **Decided: trials begin at round times of the clock.** Shards do not talk about this, and one that tried alone would
// only measure the queue of the others. It keeps no timer and reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** For how long the requests are timed that a trial sends, unless answers take less. */
const TIMED_MILLIS = 2_000;
/** How much longer a trial lasts at least, because the other shards may still be timing theirs. */
const LINGER_MILLIS = 500;

/** One trial. `Sent` identifies a request at the origin. */
export class Experiment<Sent> {
  /** The most requests at a time. */
  readonly max: number;
  /** The slowest answer before the trial, and the slowest that it has timed, in milliseconds. */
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

  /** `took` is 0 if the request's time says nothing. */
  ended(request: Sent, took: number): void {
    this.#earlier.delete(request);
    if (this.#timed.delete(request)) this.slowest = Math.max(this.slowest, took);
  }

  /** It waits for every timed request, because the quick ones alone would always speak for an adaptive limit. */
  isOver(now: EpochMillis): boolean {
    return now >= this.#timesUntil + LINGER_MILLIS && this.#timed.size === 0;
  }
}
