// How long pages have lately waited in an origin's own queue. A page's fill may then as well wait for one of its shard's
// connections, so that its response is stored. A wrong guess only delays a fill, so this needs less evidence than a
// adaptive limit does. It reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** The answers from which a latency is taken. */
const LATENCY_SAMPLES = 12;
/** An origin has a queue if its pages take this many times as long as when they come alone. */
const BUSY_SLOWDOWN = 1.5;
/** How long its longest queue is remembered. Sparing an origin empties its queue, but makes it no larger. */
const BACKLOG_MILLIS = 20_000;

/** The latest latencies of some pages, in milliseconds. */
class Latencies {
  readonly #samples: number[] = [];
  /** Their upper quartile; 0 without any. */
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

  /** In milliseconds: 0 if the origin keeps up, undefined if that is unknown. */
  at(now: EpochMillis): number | undefined {
    if (this.#alone.slow === 0) return undefined;
    return now < this.#longest.until ? this.#longest.millis : 0;
  }

  /** Records that a page is sent `among` so many, itself included. Call the result when its header arrives. */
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
