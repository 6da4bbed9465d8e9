// Chooses the requests that are counted in detail: all of them while there are few, and a random share under load. The
// share of a second follows from the requests in the second before. Of a sudden burst only the first requests are
// counted.

import type { EpochMillis } from "../../config/units.ts";

/** How many times the usual number of requests may be counted in one second. */
const BURST = 4;

export class Sampler {
  readonly #perSecond: number;
  readonly #random: () => number;
  #second = 0;
  #requests = 0;
  #counted = 0;
  #share = 1;

  /** `random` returns numbers from 0 up to, but not including, 1. */
  constructor(perSecond: number, random: () => number) {
    this.#perSecond = perSecond;
    this.#random = random;
  }

  /** For how many requests this one stands; 0 if it is not counted. */
  weigh(now: EpochMillis): number {
    const second = Math.floor(now / 1_000);
    if (second !== this.#second) {
      // A second without requests says that there are few again.
      const last = second === this.#second + 1 ? this.#requests : 0;
      this.#share = Math.min(1, this.#perSecond / last);
      this.#second = second;
      this.#requests = 0;
      this.#counted = 0;
    }
    this.#requests += 1;
    const isChosen = this.#share === 1 || this.#random() < this.#share;
    if (!isChosen || this.#counted >= BURST * this.#perSecond) return 0;
    this.#counted += 1;
    return 1 / this.#share;
  }
}
