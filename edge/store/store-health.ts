// Whether an isolate uses its data centre's store. A broken store costs each request a deadline, so after repeated
// failures the isolate pauses, and then lets one call try. Successes make up for failures only slowly, because a store
// that fails every other call costs more than it saves too.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** After so many failures an isolate does without the store for `storePauseMillis`. */
export const STORE_FAILURES = 5;
/** So many successes make up for one failure. */
const STORE_SUCCESSES = 4;

export class StoreHealth {
  /** Recent failures, less a part for each success. */
  #failures = 0;
  #pausedAt = 0;

  /** Whether a pause is in effect, or the read after it has not succeeded yet. */
  get isFailing(): boolean {
    return this.#failures >= STORE_FAILURES;
  }

  /** Whether a read may begin. The first read after a pause starts the next one at once, because its request may end without a result. */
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
