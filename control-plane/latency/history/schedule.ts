// Repeats a measurement at fixed times. A run that takes longer than the interval skips the times that pass meanwhile,
// so that runs never overlap and the later ones keep their times.

import { type Millis, millis } from "../../../config/runtime/units.ts";
import type { LoadClock } from "../load.ts";

/** Calls `run` at once and then every `interval`, until `isOver` returns true after a run or a wait. */
export async function repeatEvery(
  interval: Millis,
  clock: LoadClock,
  run: () => Promise<void>,
  isOver: () => boolean,
): Promise<void> {
  const startedAt = clock.now();
  while (!isOver()) {
    await run();
    if (isOver()) return;
    const passed = Math.floor((clock.now() - startedAt) / interval);
    await clock.until(millis(startedAt + (passed + 1) * interval));
  }
}
