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
      await setTimeout(left, undefined, signal === undefined ? {} : { signal }).catch((error: Error) => {
        if (error.name !== "AbortError") throw error;
      });
    }
  },
});
