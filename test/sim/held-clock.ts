// The clock of one Durable Object or one edge, by the rule of a deployed workerd: a reading never passes the due time of
// the earliest pending timer. A timer is pending until its callback and that callback's microtasks have run, and a new
// one counts from the reading. Timers fire in order, one in each turn. On a busy machine they are late, while messages
// still arrive. The production code's `objectTimers` and `RequestClock` run on top of this.

import type { RequestClockPorts } from "../../config/runtime/time/request-clock.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Life } from "./links.ts";
import type { Scheduler } from "./scheduler.ts";

/** The machine on which a node runs. */
export interface Machine {
  /** Its own clock, which no timer holds. */
  now(): EpochMillis;
  /** The true time at which that clock will show `at`. */
  trueTime(at: EpochMillis): number;
  /** By how much a timer is late whose turn comes now. */
  lateness(): number;
}

interface NativeTimer {
  readonly dueAt: EpochMillis;
  readonly fire: () => void;
}

export class HeldClock implements RequestClockPorts {
  readonly #machine: Machine;
  readonly #scheduler: Scheduler;
  readonly #life: Life;
  /** The earliest first. */
  #pending: NativeTimer[] = [];
  /** The timer whose turn is planned. */
  #next: { readonly timer: NativeTimer; readonly cancel: () => void } | undefined;

  constructor(machine: Machine, scheduler: Scheduler, life: Life) {
    this.#machine = machine;
    this.#scheduler = scheduler;
    this.#life = life;
  }

  readonly now = (): EpochMillis =>
    epochMillis(Math.min(this.#machine.now(), this.#pending[0]?.dueAt ?? Number.POSITIVE_INFINITY));

  readonly start: RequestClockPorts["start"] = (delay, fire) => {
    const timer = { dueAt: epochMillis(this.now() + delay), fire };
    this.#keep([...this.#pending, timer].sort((one, other) => one.dueAt - other.dueAt));
    return () => this.#remove(timer);
  };

  readonly nextEvent = (act: () => void): void => void this.#at(0, act);

  #remove(timer: NativeTimer): void {
    this.#keep(this.#pending.filter((other) => other !== timer));
  }

  #keep(pending: NativeTimer[]): void {
    this.#pending = pending;
    const [timer] = pending;
    if (timer === this.#next?.timer) return;
    this.#next?.cancel();
    this.#next = timer && { timer, cancel: this.#planTurn(timer) };
  }

  #planTurn(timer: NativeTimer): () => void {
    // Rounding must not let a timer fire without time passing, unless it is due.
    const min = this.#machine.now() < timer.dueAt ? 1 : 0;
    let cancel = this.#at(Math.max(min, this.#machine.trueTime(timer.dueAt) - this.#scheduler.now), () => {
      cancel = this.#at(this.#machine.lateness(), () => {
        // This is the first event after the callback's microtasks.
        this.#at(0, () => this.#remove(timer));
        timer.fire();
      });
    });
    return () => cancel();
  }

  #at(delay: number, act: () => void): () => void {
    return this.#scheduler.at(delay, () => {
      if (!this.#life.ended) act();
    });
  }
}
