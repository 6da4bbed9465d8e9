// The timers of one Durable Object. On Cloudflare, an overdue timer holds the object's clock back, so a message could be
// dated before its arrival (docs/reference/consistency.md, "Clocks that fall behind"). An object therefore clears its
// overdue timers when a message arrives, and handles the message in that same event. Invariant: no reading after
// `catchUp` is earlier than that call. No message waits for a timer, so this holds whatever `nextEvent` does.
// It does not hold inside `blockConcurrencyWhile`, so an object uses that only before it has any timer.
// A busy object clears most of its ticks. workerd before 1.20261217.1 kept about 250 bytes of each until the object ended.

import type { EpochMillis } from "../units.ts";
import { RequestClock, type RequestClockPorts } from "./request-clock.ts";
import { type After, Timers } from "./timers.ts";

export interface ObjectTimers {
  readonly after: After;
  /** Clears the overdue timers, whose work then runs soon. Call it when a request, an alarm or a reply arrives. */
  readonly catchUp: () => void;
}

export function objectTimers(ports: RequestClockPorts): ObjectTimers {
  const clock = new RequestClock(ports);
  const catchUp = (): void => {
    // mutant: messages-under-a-held-clock
    clock.now();
  };
  const start: After = (delay, fire) =>
    clock.after(delay, () => {
      // A second timer may be overdue too. A delay that began under its clock would end early.
      catchUp();
      fire();
    });
  // Reading `clock` here would clear the timer of a delay of 0, which would then end before waiting messages are handled.
  const now = (): EpochMillis => ports.now();
  return { after: new Timers({ now, start }).after, catchUp };
}
