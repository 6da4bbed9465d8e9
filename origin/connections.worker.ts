// Measures whether a Durable Object can wait for more than six responses at once (connections.ts). The object calls
// itself seven times, and answers no call until all have arrived or a short time is over. It sends some of the calls
// while it handles another, so a limit for each invocation is not mistaken for one for the whole object. No origin and
// no other object takes part.

import type { After } from "../config/runtime/timers.ts";
import { millis } from "../config/runtime/units.ts";
import type { ConnectionSupply } from "./connections.ts";
import { ORIGIN_LIMITS } from "./limits.ts";

/** How long an object's calls to itself may take to show that it has more connections. A lease may wait as long. */
const MEASURE_MILLIS = 250;

const CALLS = ORIGIN_LIMITS.platformConnections + 1;
const FIRST_CALLS = Math.ceil(CALLS / 2);

/** The objects of an isolate run on the same platform, so one proof serves them all. */
let isProvenAmple = false;

/** The measurements of one object, one at a time. */
export class ConnectionProbe {
  readonly #callSelf: () => Promise<unknown>;
  readonly #after: After;
  #running: { arrived: number; readonly result: PromiseWithResolvers<ConnectionSupply> } | undefined;

  /** `callSelf` sends a request that the object passes to `answer`. */
  constructor(callSelf: () => Promise<unknown>, after: After) {
    this.#callSelf = callSelf;
    this.#after = after;
  }

  /** Takes `MEASURE_MILLIS` at most, and never rejects. */
  async measure(): Promise<ConnectionSupply> {
    if (isProvenAmple) return "ample";
    const result = Promise.withResolvers<ConnectionSupply>();
    this.#running = { arrived: 0, result };
    const cancelTimer = this.#after(millis(MEASURE_MILLIS), () => result.resolve("scarce"));
    this.#call(FIRST_CALLS, result.resolve);
    const supply = await result.promise;
    cancelTimer();
    this.#running = undefined;
    isProvenAmple ||= supply === "ample";
    return supply;
  }

  /** Answers one of the object's calls to itself, when the measurement is over. */
  async answer(): Promise<Response> {
    const running = this.#running;
    if (running !== undefined) {
      running.arrived += 1;
      if (running.arrived === FIRST_CALLS) this.#call(CALLS - FIRST_CALLS, running.result.resolve);
      if (running.arrived === CALLS) running.result.resolve("ample");
      await running.result.promise;
    }
    return new Response(null, { status: 204 });
  }

  #call(times: number, conclude: (supply: ConnectionSupply) => void): void {
    for (let sent = 0; sent < times; sent += 1) this.#callSelf().catch(() => conclude("scarce"));
  }
}
