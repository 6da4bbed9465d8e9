// The platform's timers behind the port `After`: plain ones for a stateless Worker, whose requests end within minutes
// and take their timers along, and shared ones for a Durable Object (config/runtime/timers.ts).

import { type After, Timers } from "../timers.ts";
import { type EpochMillis, epochMillis, type Millis, millis } from "../units.ts";

/** The time of this process, which may be wrong: the local run can set it so (edge/local/local-clock.worker.ts). */
export const now = (): EpochMillis => epochMillis(Date.now());

/** Timers of one request of a stateless Worker. */
export const after: After = (delay, act) => {
  const timer = setTimeout(act, delay);
  return () => clearTimeout(timer);
};

/**
 * Timers of one Durable Object instance. Create them in its constructor, and use no others in it. A Worker's request
 * may have its own, if it needs a timer for each piece of a body.
 */
export const objectTimers = (tick?: Millis): After =>
  new Timers({ now, start: (delay, fire) => void setTimeout(fire, delay) }, tick).after;

/**
 * Runs `act` with a signal that aborts after `delay` milliseconds, and ends the timer together with `act`. The timer of
 * `AbortSignal.timeout` lasts for its whole time and keeps a Durable Object billed for that, however soon the request
 * ended.
 */
export async function within<Result>(
  after: After,
  delay: number,
  act: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const end = after(millis(delay), () => controller.abort(new DOMException("the time is up", "TimeoutError")));
  try {
    return await act(controller.signal);
  } finally {
    end();
  }
}
