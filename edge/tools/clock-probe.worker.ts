// Probes a Durable Object's clock for `meridian doctor`. Meridian relies on two things when a timer is late
// (config/runtime/time/request-clock.ts). A cleared timer holds no clock, which complete purges need. And `nextEvent`
// leaves the timer's event, so that a late timer's work has the true time. One reading tests both, and stays behind if
// either fails. A computation makes two timers late, and calls to another object then show how much time has really
// passed. This file only measures, and evaluates nothing.

import { keepBusy } from "../../config/rpc/node-info.worker.ts";
import type { ProbedClock } from "../../config/rpc/probes-schema.ts";
import { NATIVE_TIMERS } from "../../config/runtime/time/timers.worker.ts";
import { millis } from "../../config/runtime/units.ts";

/** How often the clock is measured, so that one slow call does not decide the result. */
const SAMPLES = 3;
/** The iterations of a busy loop that makes timers fire late: 30 to 90 ms on an idle processor. */
const STEPS = 30_000_000;

/**
 * Samples this object's clock. `call` sends a message to another object. Neither `call` nor anything else in this
 * object may start a timer.
 */
export async function probeClock(call: () => Promise<unknown>): Promise<ProbedClock[]> {
  const samples: ProbedClock[] = [];
  // The first call starts the other object.
  await call();
  while (samples.length < SAMPLES) samples.push(await sample(call));
  return samples;
}

async function sample(call: () => Promise<unknown>): Promise<ProbedClock> {
  const { now, start, nextEvent } = NATIVE_TIMERS;
  const startedAt = now();
  const { promise, resolve } = Promise.withResolvers<Omit<ProbedClock, "passedMillis">>();
  start(millis(1), () => {
    const inTimerMillis = now() - startedAt;
    nextEvent(() => {
      clearSecond();
      resolve({ inTimerMillis, afterTimerMillis: now() - startedAt });
    });
  });
  const clearSecond = start(millis(2), () => undefined);
  keepBusy(STEPS);
  const readings = await promise;
  await call();
  const calledAt = now();
  await call();
  return { ...readings, passedMillis: calledAt - startedAt - (now() - calledAt) };
}
