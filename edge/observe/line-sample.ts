// A random sample of the requests between two reports: each has the same chance, however many there are (reservoir
// sampling, Vitter 1985, algorithm R). It knows how many it has left out.

import type { TailLine } from "../../config/tail/line.ts";

export class LineSample {
  #lines: TailLine[] = [];
  #requests = 0;
  readonly #random: () => number;

  /** `random` returns numbers from 0 up to, but not including, 1. */
  constructor(random: () => number) {
    this.#random = random;
  }

  /** Adds a request to a sample of at most `most`. */
  add(line: TailLine, most: number): void {
    this.#requests += 1;
    if (this.#lines.length < most) {
      this.#lines.push(line);
      return;
    }
    const place = Math.floor(this.#random() * this.#requests);
    if (place < most) this.#lines[place] = line;
  }

  /** Adds requests that cannot be shown any more. */
  omit(requests: number): void {
    this.#requests += requests;
  }

  /** The sample in the order of arrival, and the number of requests that are not in it. Begins a new one. */
  take(): { readonly lines: readonly TailLine[]; readonly omitted: number } {
    const lines = this.#lines.sort((a, b) => a.at - b.at);
    const omitted = this.#requests - lines.length;
    this.#lines = [];
    this.#requests = 0;
    return { lines, omitted };
  }
}
