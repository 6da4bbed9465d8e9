// Timers of a Durable Object. An object lives for days and starts ten timers for each fetch, most of which are
// cancelled. Of each timer that is cleared workerd keeps about 250 bytes until the object ends, and it fires at most
// one timer per millisecond. So all delays of an object share ticks: while any delay is pending, a native timer runs
// for `TICK_MILLIS`, and it is never cleared. A delay can therefore be late by one tick. An object without pending
// delays has no timer after one tick, because a native timer would keep it billed.

import { type EpochMillis, type Millis, millis } from "./units.ts";

/** Calls `act` once after `delay`, unless the returned function is called before. */
export type After = (delay: Millis, act: () => void) => () => void;

/**
 * The time between two ticks. Shorter delays get a native timer of their own, which is over soon enough not to be
 * cleared. After each request to another node the object stays billed until the next tick: `npm run cost` shows how
 * much that is.
 */
export const TICK_MILLIS = millis(20);

export interface TimerPorts {
  now(): EpochMillis;
  /** Starts a native timer. */
  start(delay: Millis, fire: () => void): void;
}

/** Pending delays of one object. `act` runs in the object's own I/O context, so objects must not share an instance. */
export class Timers {
  readonly #ports: TimerPorts;
  readonly #tick: Millis;
  /** What is due at each tick, by the tick's number since 1970. */
  readonly #due = new Map<number, Set<() => void>>();
  #isTicking = false;

  constructor(ports: TimerPorts, tick: Millis = TICK_MILLIS) {
    this.#tick = tick;
    this.#ports = ports;
  }

  readonly after: After = (delay, act) => {
    const { now, start } = this.#ports;
    if (delay <= this.#tick) {
      let isCancelled = false;
      start(millis(Math.max(0, delay)), () => {
        if (!isCancelled) act();
      });
      return () => {
        isCancelled = true;
      };
    }
    const tick = Math.ceil((now() + delay) / this.#tick);
    const acts = this.#due.get(tick) ?? new Set();
    const run = (): void => act();
    this.#due.set(tick, acts.add(run));
    this.#tickOn();
    return () => {
      acts.delete(run);
      if (acts.size === 0 && this.#due.get(tick) === acts) this.#due.delete(tick);
    };
  };

  #tickOn(): void {
    if (this.#isTicking || this.#due.size === 0) return;
    this.#isTicking = true;
    this.#ports.start(this.#tick, () => {
      this.#isTicking = false;
      try {
        this.#runDue();
      } finally {
        // If one `act` throws, the others run with the next tick.
        this.#tickOn();
      }
    });
  }

  #runDue(): void {
    const now = this.#ports.now() / this.#tick;
    for (const [tick, acts] of this.#due) {
      if (tick > now) continue;
      for (const act of acts) {
        acts.delete(act);
        act();
      }
      this.#due.delete(tick);
    }
  }
}
