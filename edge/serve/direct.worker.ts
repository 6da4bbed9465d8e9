// The edge's own clients of origins, for requests in which no cache takes part (direct.ts). **Decided: each isolate has
// a limiter and a breaker of its own for these requests.** The platform may end a Worker's request at any time, so the
// limiter has no queue: it only bounds the isolate. The origin's `maxConcurrent` limits what shields send.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { Counters } from "../../config/runtime/metrics/counters.ts";
import { after, bodyTimers, now } from "../../config/runtime/time/timers.worker.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { Origin } from "../../config/schema/schema.ts";
import { originSender, type WorkerOriginClient } from "../../origin/fetch.worker.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { OriginClient } from "../../origin/origin.ts";
import { noteTransition } from "../upstream/fetch-from-origin.worker.ts";

/**
 * Such requests of one isolate that may wait for an origin's header at once, even if all are polls of one page: far
 * more than an isolate gets on the platform, and what one process can take in the local run. A third as many again
 * are reserved for other pages and clients.
 */
const DIRECT_REQUESTS = 3_072;
/**
 * After this time an isolate's limiter and breaker for an origin start anew. A request that the platform ends never
 * returns its slot, and only few can end like that within a minute.
 */
const DIRECT_CLIENT_MILLIS = 60_000;
/** The precision of a body's timeouts at an edge. A silent event stream wakes its isolate this often. */
const DIRECT_TICK_MILLIS = 400;

/** The clients of origins at one edge by name, and when each was made. */
export type DirectClients = Map<
  string,
  { readonly origin: Origin; readonly client: WorkerOriginClient; readonly madeAt: EpochMillis }
>;

export function clientFor(
  env: Environment,
  clients: DirectClients,
  name: string,
  origin: Origin | undefined,
  counters: Counters,
): WorkerOriginClient {
  if (origin === undefined) throw new Error(`origin ${name} is not configured`);
  const known = clients.get(name);
  // The platform may end an invocation in the middle of the code, which then never returns its slot or settles its
  // probe.
  if (known?.origin === origin && now() - known.madeAt < DIRECT_CLIENT_MILLIS) return known.client;
  // No share refuses a request below the bound. Beyond it, a reserve remains for other pages and clients.
  const maxConcurrent = Math.ceil(DIRECT_REQUESTS / ORIGIN_LIMITS.largestShare);
  const bounded = { ...origin, maxConcurrent, maxQueued: 0 };
  const client: WorkerOriginClient = new OriginClient(name, bounded, {
    now,
    after,
    // Without a queue, an upload may begin at once: no other request waits for its client.
    gather: (body) => ({ body: Promise.resolve(body), cancel: () => void body.cancel().catch(() => undefined) }),
    count: (metric) => noteTransition(counters, name, metric),
    // A body needs a timer for each piece, so each exchange has timers that share ticks (config/runtime/time/timers.ts).
    send: (request) => originSender(env, name, origin, bodyTimers(millis(DIRECT_TICK_MILLIS)))(request),
  });
  clients.set(name, { origin, client, madeAt: now() });
  return client;
}
