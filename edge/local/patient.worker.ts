// The local run's script for tests. It has endless patience, and tells how many fills are under way: the one that follows
// a scout runs in the background, so no response shows when it has ended. Deployed code carries nothing for that count.

import { FILLS_PATH } from "../../config/runtime/test-run.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { Flights } from "../shard/fetch/flights.ts";
import { Control as LocalControl } from "./local.worker.ts";
import { bePatient } from "./patience.ts";

export { default, Hub, Internal, Meter, Shard } from "./local.worker.ts";

bePatient();
// These comparisons come at random times, and would spoil a test's count of origin requests.
Object.assign(EDGE_LIMITS, { originCheckMillis: Number.POSITIVE_INFINITY });

/** One for each shard and version of the configuration. */
const used = new Set<Flights>();
const { joinOrBegin } = Flights.prototype;
Flights.prototype.joinOrBegin = function (this: Flights, ...asked) {
  used.add(this);
  return joinOrBegin.apply(this, asked);
};

export class Control extends LocalControl {
  override async fetch(request: Request): Promise<Response> {
    if (new URL(request.url).pathname !== FILLS_PATH) return super.fetch(request);
    return Response.json([...used].reduce((sum, { size }) => sum + size, 0));
  }
}
