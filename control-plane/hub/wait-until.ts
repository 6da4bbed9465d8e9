// Lets a request wait for a condition of the hub, with a timeout. The condition is evaluated whenever the hub reports a
// change, and once more at the end: nothing polls, and no wake-up is lost, since evaluating and starting to wait are
// one synchronous step.

import type { Millis } from "../../config/runtime/units.ts";
import type { Timer } from "./ports.ts";

export class Condition {
  readonly #waiting = new Set<() => void>();
  readonly #timer: (duration: Millis) => Timer;

  constructor(timer: (duration: Millis) => Timer) {
    this.#timer = timer;
  }

  /** Something changed: every waiting condition is evaluated again. */
  notify(): void {
    for (const check of [...this.#waiting]) check();
  }

  /** Waits until `holds` returns true, for at most `duration`. Returns its last result. */
  async until(holds: () => boolean, duration: Millis): Promise<boolean> {
    if (holds()) return true;
    if (duration <= 0) return false;
    const timer = this.#timer(duration);
    const { promise: fulfilled, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      if (holds()) resolve();
    };
    this.#waiting.add(check);
    try {
      await Promise.race([fulfilled, timer.done]);
    } finally {
      timer.cancel();
      this.#waiting.delete(check);
    }
    return holds();
  }

  /** Like `until`, but the wait also ends when `work` is done. */
  untilDone(work: Promise<unknown>, duration: Millis, holds = (): boolean => false): Promise<boolean> {
    let isDone = false;
    void work.then(() => {
      isDone = true;
      this.notify();
    });
    return this.until(() => isDone || holds(), duration);
  }
}
