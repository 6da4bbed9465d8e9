// The real clock, for sending requests and starting runs at fixed times.

import { setTimeout } from "node:timers/promises";
import { millis } from "../../config/runtime/units.ts";
import type { LoadClock } from "./load.ts";

/** The process's monotonic clock. Once `signal` aborts, `until` resolves at once. */
export const processClock = (signal?: AbortSignal): LoadClock => ({
  now: () => millis(performance.now()),
  until: async (at) => {
    // A timer may be early by less than a millisecond.
    for (let left = at - performance.now(); left > 0 && signal?.aborted !== true; left = at - performance.now()) {
      // The timer rejects only when the signal aborts.
      await setTimeout(left, undefined, { signal }).catch(() => undefined);
    }
  },
});
