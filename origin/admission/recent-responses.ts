// An origin's latest responses to one shard, and the load that they amount to. The samples cover as long a time as the
// slowest response took, because a queue returns a shard's responses in bursts. Figures go by time and not by count, so
// a thousand fast files do not hide a slow page. This file decides nothing, and reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** The minimum and the maximum number of samples that are retained. */
const SAMPLE_COUNT = { min: 12, max: 512 } as const;
/** The shortest time that the samples cover: one pause must not look like a slow origin. */
const MIN_SPAN_MILLIS = 1_000;

/** The arrival of a response's headers, or the failure to get them. `took` is in milliseconds. */
export interface ResponseSample {
  readonly at: EpochMillis;
  readonly took: number;
}

export class RecentResponses {
  readonly #samples: ResponseSample[] = [];
  /** The longest latency among the samples; 0 without any. */
  slowest = 0;

  add(sample: ResponseSample): void {
    const samples = this.#samples;
    samples.push(sample);
    const old = samples.findIndex(({ at }) => sample.at - at <= this.#span);
    samples.splice(0, Math.max(samples.length - SAMPLE_COUNT.max, Math.min(old, samples.length - SAMPLE_COUNT.min)));
    this.slowest = samples.reduce((max, { took }) => Math.max(max, took), 0);
  }

  /** When the latest response arrived; 0 without any. */
  get latestAt(): number {
    return this.#samples.at(-1)?.at ?? 0;
  }

  /** The shortest latency among the samples; 0 without any. */
  get quickest(): number {
    return this.#samples.reduce((min, { took }) => Math.min(min, took), this.slowest);
  }

  /** How many of the recent responses took longer than `millis`. */
  slowerThan(millis: number): number {
    return this.#samples.filter(({ took }) => took > millis).length;
  }

  /**
   * The mean number of requests at the origin, by Little's law, if each request stays there for the time that `stayOf`
   * returns.
   */
  loadAt(now: EpochMillis, stayOf: (took: number) => number): number {
    const [oldest] = this.#samples;
    const isFull = oldest !== undefined && this.#samples.length === SAMPLE_COUNT.max;
    const span = isFull ? Math.max(1, Math.min(this.#span, now - oldest.at)) : this.#span;
    return this.#samples.reduce((sum, { at, took }) => sum + (now - at <= span ? stayOf(took) : 0), 0) / span;
  }

  get #span(): number {
    return Math.max(MIN_SPAN_MILLIS, this.slowest);
  }
}
