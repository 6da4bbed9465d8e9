// Support for work that continues after a request's response: its context, and a timer that batches the work of many
// requests.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { sleep } from "../../config/runtime/time/timers.worker.ts";

/** How overdue a shared timer may be before it counts as lost, and another request starts a new one. */
export const TIMER_LATE_MILLIS = 1_000;

export interface Background {
  /** The region whose metrics count the request. */
  readonly region: RegionId;
  readonly env: Environment;
  readonly waitUntil: (work: Promise<unknown>) => void;
}

/** One timer shared by many requests, so that their background work runs as one batch. */
export class BatchTimer {
  readonly #delay: number;
  #endsAt = Number.NEGATIVE_INFINITY;

  /** `delay` in milliseconds. */
  constructor(delay: number) {
    this.#delay = delay;
  }

  /**
   * Calls `act` when the delay is over, as work of this request that its client does not wait for. Does nothing if the
   * timer is running. `now`: milliseconds since 1970.
   */
  start(now: number, waitUntil: (work: Promise<unknown>) => void, act: () => unknown): void {
    // The timer of a cancelled request never ends, so another one replaces it.
    if (now < this.#endsAt + TIMER_LATE_MILLIS) return;
    this.#endsAt = now + this.#delay;
    waitUntil(
      sleep(this.#delay).then(() => {
        this.#endsAt = Number.NEGATIVE_INFINITY;
        return act();
      }),
    );
  }
}
