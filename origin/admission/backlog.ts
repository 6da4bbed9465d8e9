// How long pages have recently waited in an origin's own queue. While the origin has a queue, a page's fill may as well
// wait for one of its shard's connections, so that its response is stored. A wrong guess only delays a fill, so this
// estimate needs less evidence than an adaptive limit does. This file reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** The number of responses from which a latency is computed. */
const LATENCY_SAMPLES = 12;
/** An origin has a queue if its pages take this many times as long as when they are requested one at a time. */
const BUSY_SLOWDOWN = 1.5;
/**
 * How long an origin's longest queueing delay stays its estimate. Sending fewer requests empties the queue, but does
 * not mean that the origin has recovered.
 */
const BACKLOG_MILLIS = 20_000;

/** A sliding window of response times, in milliseconds. */
class Latencies {
  readonly #samples: number[] = [];
  /** The upper quartile of the samples; 0 without any. */
  slow = 0;

  add(took: number): void {
    if (this.#samples.push(took) > LATENCY_SAMPLES) this.#samples.shift();
    this.slow = this.#samples.toSorted((a, b) => b - a)[this.#samples.length >> 2] ?? 0;
  }
}

export class Backlog {
  readonly #alone = new Latencies();
  readonly #all = new Latencies();
  #longest = { millis: 0, until: 0 };

  /** The wait in the origin's queue, in milliseconds: 0 if the origin keeps up, undefined if that is unknown. */
  at(now: EpochMillis): number | undefined {
    if (this.#alone.slow === 0) return undefined;
    return now < this.#longest.until ? this.#longest.millis : 0;
  }

  /**
   * Records that a page's request is sent as one of `among` concurrent ones. Call the returned function when the
   * response headers arrive.
   */
  begin(sentAt: EpochMillis, among: number): (now: EpochMillis) => void {
    return (now) => this.#add(now - sentAt, among, now);
  }

  #add(took: number, among: number, now: EpochMillis): void {
    this.#all.add(took);
    if (among === 1) this.#alone.add(took);
    const [all, alone] = [this.#all.slow, this.#alone.slow];
    const isLongest = all - alone >= (this.at(now) ?? Number.POSITIVE_INFINITY);
    if (isLongest && all > BUSY_SLOWDOWN * alone) this.#longest = { millis: all - alone, until: now + BACKLOG_MILLIS };
  }
}
