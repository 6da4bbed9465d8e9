// Timers of a Durable Object. An object lives for days and starts ten timers for each fetch, most of which are
// cancelled. workerd keeps about 250 bytes of each cleared timer until the object ends, and fires at most one timer per
// millisecond. So all delays of an object share ticks: while any delay is pending, a native timer runs for at most
// `TICK_MILLIS`, and it is never cleared. A delay can therefore be late by one tick. An object without pending delays
// has no timer after one tick, because a native timer would keep it billed.
//
// On Cloudflare, the clock never passes the due time of a pending native timer, and shows that time in the timer's
// callback (workerd, `IoContext::now`). So a late tick holds the clock back, at exactly its due time. A clock that
// shows any other time is not held. Invariant: while the clock may be held, no delay ends, no native timer starts, and
// `caughtUp` waits (docs/reference/consistency.md, "Clocks that fall behind"). That fails inside
// `blockConcurrencyWhile`, so an object uses that only before it has any timer. The local runtime never holds its
// clock.
//
// Only these keep an object awake, and each ends with its work:
// - A shard: the deadlines of waiting requests; a lent slot, until five seconds after its last renewal; a fetch, for a
//   second after its last client. A streaming response notices an orderly close at the next byte, or after ten minutes.
// - A hub: about two seconds after a purge, to record it as complete; moments between two pushes, to batch purges; an
//   alarm while another hub lacks events, or a region has missed a change.
// - A meter: an alarm while there are counts to collect or write; a second at most in every five during `meridian
//   tail`.

import { type EpochMillis, type Millis, millis } from "../units.ts";

/** Calls `act` once after `delay`, unless the returned function is called before. */
export type After = (delay: Millis, act: () => void) => () => void;

/**
 * The granularity of a Durable Object's timers. Longer delays are rounded up to end at a multiple of this *tick*, so
 * that they share native timers. After calling another node, a Durable Object stays billed until the next tick (`npm
 * run cost`).
 */
export const TICK_MILLIS = millis(20);

export interface TimerPorts {
  /** Reads the platform's clock. While a native timer is overdue, the clock stays at that timer's due time. */
  now(): EpochMillis;
  /** Starts a native timer. */
  start(delay: Millis, fire: () => void): void;
  /**
   * Calls `act` soon, in a new turn of the event loop. Cloudflare's clock is frozen during a timer's callback and its
   * microtasks, but moves on in the new turn.
   */
  nextEvent(act: () => void): void;
}

/**
 * The range of clock readings in which a native timer is due. The runtime adds the delay to its own reading
 * (`TimeoutManagerImpl::setTimeoutImpl`), which lies between our readings before and after starting the timer. The
 * bounds are equal if the clock stands still during an event, as on Cloudflare.
 */
interface DueReadings {
  readonly earliest: number;
  readonly latest: number;
}

/**
 * Runs all delayed callbacks of one Durable Object, which must have no other timers. Each Durable Object needs its own
 * `Timers`, because callbacks run in its I/O context.
 */
export class Timers {
  readonly #ports: TimerPorts;
  readonly #tick: Millis;
  /** The pending callbacks, by their due time. */
  readonly #due = new Map<number, Set<() => void>>();
  /**
   * The pending native timers, by their due time. They are few: each is due at a different millisecond, at most `#tick`
   * milliseconds ahead.
   */
  readonly #native = new Map<number, DueReadings>();
  #nextNativeAt = Number.POSITIVE_INFINITY;
  #catchingUp: PromiseWithResolvers<void> | undefined;
  #lastReading = Number.NEGATIVE_INFINITY;
  #setBackBy = 0;

  constructor(ports: TimerPorts, tick: Millis = TICK_MILLIS) {
    this.#tick = tick;
    this.#ports = ports;
  }

  readonly after: After = (delay, act) => {
    const now = this.#now();
    const exactly = now + Math.ceil(Math.max(0, delay));
    const at = delay <= this.#tick ? exactly : Math.ceil(exactly / this.#tick) * this.#tick;
    const acts = this.#due.get(at) ?? new Set();
    const remove = (): boolean => {
      const isPending = acts.delete(run);
      if (isPending && acts.size === 0) this.#due.delete(at);
      return isPending;
    };
    const run = (): void => {
      if (remove()) act();
    };
    this.#due.set(at, acts.add(run));
    this.#wakeBy(at, now);
    return () => void remove();
  };

  /**
   * Waits until the clock is right again: Cloudflare's clock stops while a timer is overdue. Usually no timer is, and
   * this returns undefined. Await it before handling another node's message, or the message could get too early a
   * timestamp.
   */
  caughtUp(): Promise<void> | undefined {
    // mutant: messages-under-a-held-clock
    if (this.#mayBeHeld()) this.#catchingUp ??= Promise.withResolvers();
    return this.#catchingUp?.promise;
  }

  /**
   * Whether the clock may be frozen: Cloudflare stops it at the due time of an overdue native timer. All timers are
   * checked, because a second timer can freeze the clock before `#fired` has removed the first.
   */
  #mayBeHeld(): boolean {
    if (this.#native.size === 0) return false;
    const reading = this.#ports.now();
    for (const { earliest, latest } of this.#native.values()) if (earliest <= reading && reading <= latest) return true;
    return false;
  }

  /** The time, corrected for backward jumps of the clock, which would otherwise delay all pending callbacks. */
  #now(): number {
    const reading = this.#ports.now();
    this.#setBackBy += Math.max(0, this.#lastReading - reading);
    this.#lastReading = reading;
    return reading + this.#setBackBy;
  }

  /** Ensures that a native timer fires at `at` or earlier, and at most `#tick` milliseconds from `now`. */
  #wakeBy(at: number, now: number): void {
    const delay = millis(Math.min(Math.ceil(Math.max(0, at - now)), this.#tick));
    const dueAt = now + delay;
    if (this.#nextNativeAt <= dueAt) return;
    this.#nextNativeAt = dueAt;
    const earliest = this.#lastReading + delay;
    // mutant: work-in-the-timer, with this.#ports.start(delay, () => this.#fired(dueAt));
    this.#ports.start(delay, () => this.#ports.nextEvent(() => this.#fired(dueAt)));
    this.#native.set(dueAt, { earliest, latest: this.#ports.now() + delay });
  }

  #fired(dueAt: number): void {
    this.#native.delete(dueAt);
    this.#nextNativeAt = Math.min(...this.#native.keys());
    const now = this.#now();
    // Another overdue native timer is holding the clock back. Leave the work to its callback.
    if (this.#mayBeHeld()) return;
    this.#catchingUp?.resolve();
    this.#catchingUp = undefined;
    const due = [...this.#due].filter(([at]) => at <= now).sort(([a], [b]) => a - b);
    try {
      for (const run of due.flatMap(([, acts]) => [...acts])) run();
    } finally {
      // Re-arm even if a callback has thrown, so that the others still run.
      let next = Number.POSITIVE_INFINITY;
      for (const at of this.#due.keys()) next = Math.min(next, at);
      if (this.#due.size > 0) this.#wakeBy(next, this.#now());
    }
  }
}
