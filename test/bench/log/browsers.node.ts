// Plays a log's visits on virtual time, and records how long each request waits for its first byte. A visit opens one
// connection, with a round trip each for TCP and TLS 1.3. A page's files are requested together, shortly after the
// page's first byte. Bodies take no time.

import { waited } from "../../cost/platform.node.ts";
import type { VirtualTime } from "../../sim/scheduler.ts";
import type { Logged } from "./access-log.node.ts";
import { SETTLE_MILLIS } from "./deployment.node.ts";
import type { Step } from "./traffic.ts";

/** The round trip between a visitor and the visitor's data centre. */
export const LAST_MILE_MILLIS = 10;
/** From a page's first byte to the requests for its files. */
export const PARSE_MILLIS = 50;

/** The other end of the visitors' connections. */
export interface Server {
  /** The round trip from a data centre to the server; 0 for a CDN. */
  readonly tripFrom: (colo: string) => number;
  /** Resolves when the response's first byte leaves the server. */
  readonly serve: (request: Logged, colo: string) => Promise<unknown>;
}

/** Milliseconds of waiting. A request without a response is absent, and so is its step. */
export interface Waits {
  readonly ofRequest: ReadonlyMap<Logged, number>;
  /** Until the last of the step's files has begun to arrive. */
  readonly ofStep: ReadonlyMap<Step, number>;
}

/** Begins at `time.now`, and ends `SETTLE_MILLIS` after the last step began, even if alarms are still set. */
export async function browse(steps: readonly Step[], time: VirtualTime, server: Server): Promise<Waits> {
  const [ofRequest, ofStep] = [new Map<Logged, number>(), new Map<Step, number>()];
  const send = async (request: Logged, colo: string, handshakes: number): Promise<void> => {
    const [beganAt, trip] = [time.now, LAST_MILE_MILLIS + server.tripFrom(colo)];
    await waited(time, handshakes * trip + trip / 2);
    await server.serve(request, colo);
    await waited(time, trip / 2);
    ofRequest.set(request, time.now - beganAt);
  };
  const take = async (step: Step): Promise<void> => {
    const beganAt = time.now;
    await send(step.request, step.colo, step.isFirst ? 2 : 0);
    if (step.files.length > 0) await waited(time, PARSE_MILLIS);
    await Promise.all(step.files.map((file) => send(file, step.colo, 0)));
    ofStep.set(step, time.now - beganAt);
  };
  const startAt = time.now;
  for (const step of steps) {
    await time.run(startAt + step.at);
    void take(step);
  }
  await time.run(time.now + SETTLE_MILLIS);
  return { ofRequest, ofStep };
}
