// The edge's own origin clients, for requests in which no cache takes part (direct.ts). **Decided: each isolate has a
// limiter and a breaker of its own for these requests.** The platform may terminate a Worker's request at any time, so
// the limiter has no queue: it only bounds the isolate's concurrent requests. The origin's `maxConcurrent` limits what
// shields send.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { Counters } from "../../config/runtime/metrics/counters.ts";
import { after, bodyTimers, now } from "../../config/runtime/time/timers.worker.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { Origin } from "../../config/schema/schema.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { OriginClient } from "../../origin/origin.ts";
import { originSender, type WorkerOriginClient } from "../../origin/transport/fetch.worker.ts";
import { noteTransition } from "../upstream/fetch-from-origin.worker.ts";

/**
 * How many uncached requests for one page, or from one client, may wait for an origin in one isolate. Far more than a
 * deployed isolate receives, and as many as the local run can handle. The limit for all pages is a third higher.
 */
const DIRECT_REQUESTS = 3_072;
/**
 * How often an isolate replaces its limiter and breaker for an origin. This recovers the slots of requests that the
 * platform has terminated, which are few in this time.
 */
const DIRECT_CLIENT_MILLIS = 60_000;
/** The precision of a body's timeouts at an edge. A silent event stream wakes its isolate this often. */
const DIRECT_TICK_MILLIS = 400;

/** One edge's origin clients, by the origin's name, and when each client was created. */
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
  // Replace the client regularly: a request that the platform terminates never frees its limiter slot, or ends its
  // breaker probe.
  if (known?.origin === origin && now() - known.madeAt < DIRECT_CLIENT_MILLIS) return known.client;
  // One page or client may use only `largestShare` of the limit, so scale the limit up until that share is
  // `DIRECT_REQUESTS`.
  const maxConcurrent = Math.ceil(DIRECT_REQUESTS / ORIGIN_LIMITS.largestShare);
  const bounded = { ...origin, maxConcurrent, maxQueued: 0 };
  const client: WorkerOriginClient = new OriginClient(name, bounded, {
    now,
    after,
    // Without a queue, an upload may begin at once: no other request waits for the upload's client.
    gather: (body) => ({ body: Promise.resolve(body), cancel: () => void body.cancel().catch(() => undefined) }),
    count: (metric) => noteTransition(counters, name, metric),
    // A body needs a timeout for each chunk, so each exchange uses cheap, coarse timers
    // (config/runtime/time/timers.ts).
    send: (request) => originSender(env, name, origin, bodyTimers(millis(DIRECT_TICK_MILLIS)))(request),
  });
  clients.set(name, { origin, client, madeAt: now() });
  return client;
}
