// The local run's script for tests. Its timeouts are lifted, and it tells how many fills and reports of changes are
// under way. Some run in the background, so no response shows when they have ended. Its clock can be advanced
// (advanced-clock.worker.ts). Deployed code carries nothing for either.

import { ADVANCE_PATH, FILLS_PATH } from "../../config/runtime/testing/test-run.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { WorkerPorts } from "../serve/ports.worker.ts";
import { Flights } from "../shard/fetch/flights.ts";
import { allowance } from "../shard/isolate.worker.ts";
import { advanceClock } from "./advanced-clock.worker.ts";
import { liftTimeouts } from "./lift-timeouts.ts";
import { Control as LocalControl } from "./local.worker.ts";

export { Hub, Meter, Shard } from "./advanced-clock.worker.ts";
export { default, Internal } from "./local.worker.ts";

liftTimeouts();
allowance.lift();
// Turn off the checks of stored responses against the origin. They come at random times, and would spoil a test's count
// of origin requests.
Object.assign(EDGE_LIMITS, { originCheckMillis: Number.POSITIVE_INFINITY });

/** The lists of flights that have been used: one for each shard and version of the configuration. */
const used = new Set<Flights>();
const { joinOrBegin } = Flights.prototype;
Flights.prototype.joinOrBegin = function (this: Flights, ...args) {
  used.add(this);
  return joinOrBegin.apply(this, args);
};

let reports = 0;
const { sendReport } = WorkerPorts.prototype;
WorkerPorts.prototype.sendReport = function (this: WorkerPorts, ...args) {
  reports += 1;
  return sendReport.apply(this, args).finally(() => {
    reports -= 1;
  });
};

const fills = (): number => [...used].reduce((sum, { size }) => sum + size, reports);

export class Control extends LocalControl {
  override async fetch(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    if (pathname === ADVANCE_PATH) return advanceClock(request, this.env, fills);
    return pathname === FILLS_PATH ? Response.json(fills()) : super.fetch(request);
  }
}
