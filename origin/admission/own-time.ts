// An origin's *own time*: how long its headers take when no queue delays them. Two kinds of answers show it. One was sent
// among few others. The other was sent at the usual load, and took much longer than all before: a queue grows
// gradually, so a service behind the origin has become slower. It reads no clock.
// **Decided: the slowest such answer counts.** One quick page would otherwise throttle a healthy origin.

import type { ResponseSample } from "./recent-responses.ts";

/** A request among so few has not queued at the origin. */
export const FEW = 2;
/** A load is usual up to this many times its mean. */
const USUAL_SPREAD = 2;
/** How many times as long as all before an answer must take at that load. */
const JUMP = 1.3;
/** The mean load, and an own time that no recent answer has reached, fade by half in this time. */
const HALF_LIFE_MILLIS = 15_000;

export class OwnTime {
  /** 0 before any answer. */
  millis = 0;
  /** The mean number of requests that the origin works on. */
  #load = 0;
  #learnedAt = 0;

  /** A request that is sent `among` so many shows the own time if it takes longer than this. `slowest`: of recent answers. */
  shownAbove(among: number, slowest: number): number {
    if (among <= FEW) return 0;
    return among <= 1 + USUAL_SPREAD * this.#load ? JUMP * slowest : Number.POSITIVE_INFINITY;
  }

  /** Learns from an answer, which `slowest` includes. */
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
