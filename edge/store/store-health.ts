// Decides whether an isolate uses its data centre's store. A broken store makes each request wait for a timeout. So
// after repeated failures the isolate pauses its use of the store, and then allows one trial call. Successes make up
// for failures only slowly, because even a store that fails only every other call costs more than it saves.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** After this many failures, an isolate stops using the store for `storePauseMillis`. */
export const STORE_FAILURES = 5;
/** This many successful reads from the store cancel out one failed call. */
const STORE_SUCCESSES = 4;

export class StoreHealth {
  /** The number of recent failures, minus a fraction for each success. */
  #failures = 0;
  #pausedAt = 0;

  /** Whether the isolate has paused its use of the store, and no trial read has succeeded since. */
  get isFailing(): boolean {
    return this.#failures >= STORE_FAILURES;
  }

  /**
   * Whether the store may be read. A failing store gets one trial read per `storePauseMillis`, even if that read never
   * reports a result.
   */
  admits(now: EpochMillis): boolean {
    if (!this.isFailing) return true;
    // A clock that was set back must not prolong the pause.
    if (Math.abs(now - this.#pausedAt) < EDGE_LIMITS.storePauseMillis) return false;
    this.#pausedAt = now;
    return true;
  }

  succeeded(): void {
    this.#failures = Math.max(0, this.#failures - 1 / STORE_SUCCESSES);
  }

  failed(now: EpochMillis): void {
    this.#failures = Math.min(STORE_FAILURES, this.#failures + 1);
    this.#pausedAt = now;
  }
}
