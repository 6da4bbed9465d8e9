// Measures a Durable Object's clock for `meridian doctor`. On Cloudflare, the clock stops at the due time of the earliest
// pending timer. Meridian gets the true time by clearing late timers, and by reading the clock in a later event
// (config/runtime/time/request-clock.ts). Complete purges depend on that, so this probe tries it:
//
// 1. Two timers are set, for 1 and 2 ms. A computation of about 50 ms makes both late.
// 2. In the first timer's callback, the clock may show 1 ms.
// 3. In the next event, with the second timer cleared, it must show about 50 ms. If it shows 1 or 2, the method fails.
// 4. Calls to another object tell how much time has really passed.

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
  // This timer only holds the clock back, until it is cleared.
  const clearSecond = start(millis(2), () => undefined);
  keepBusy(STEPS);
  const readings = await promise;
  await call();
  const calledAt = now();
  await call();
  // The second call shows how much of that time the first one took.
  const roundTrip = now() - calledAt;
  return { ...readings, passedMillis: calledAt - startedAt - roundTrip };
}
