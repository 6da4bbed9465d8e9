// What keeps one instance of a Durable Object awake: its handlers, its timers and its calls to other nodes. The platform
// evicts an instance that has had none of these for ten seconds. An alarm that is set does not keep it awake
// (Cloudflare's documents, "Lifecycle of a Durable Object").

import type { After } from "../../config/runtime/time/timers.ts";
import type { Scheduler } from "./scheduler.ts";

const EVICTED_AFTER_MILLIS = 10_000;

export class Activity {
  readonly #scheduler: Scheduler;
  #pending = 0;
  #idleSince: number;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
    this.#idleSince = scheduler.now;
  }

  /** Whether the platform has evicted the instance by now. */
  get isEvicted(): boolean {
    return this.#pending === 0 && this.#scheduler.now - this.#idleSince >= EVICTED_AFTER_MILLIS;
  }

  /** Runs `work`, and keeps the instance awake until it has ended. */
  during<T>(work: () => Promise<T>): Promise<T> {
    const end = this.#begin();
    const result = work();
    result.then(end, end);
    return result;
  }

  /** Timers that keep the instance awake until they fire or are cancelled. */
  timers(after: After): After {
    return (delay, act) => {
      const end = this.#begin();
      const cancel = after(delay, () => {
        end();
        act();
      });
      return () => {
        end();
        cancel();
      };
    };
  }

  /** Returns the function that ends this piece of work. Only its first call counts. */
  #begin(): () => void {
    let isOver = false;
    this.#pending++;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#pending--;
      this.#idleSince = this.#scheduler.now;
    };
  }
}
