// Sends a request in which no cache takes part from the edge straight to its origin: an upload, a bypassed page, an
// event stream. A shard in between would add its distance, and be billed for as long as the request lasts. What the
// request changed is reported to shards before the response is released (changes/report-change.ts). **Decided: each
// isolate has a gate and a breaker of its own for these requests.** Requests of a Worker cannot wait for each other, so
// the gate has no queue: it only bounds the isolate. The origin's `maxConcurrent` limits what shields send.

import { LIMITS } from "../../config/limits.ts";
import type { Tally } from "../../config/runtime/metrics/tally.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { perEdge } from "../../config/runtime/node/per-edge.worker.ts";
import { after, bodyTimers, now } from "../../config/runtime/node/timers.worker.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Origin } from "../../config/schema/schema.ts";
import { originSender, type WorkerOriginClient } from "../../origin/fetch.worker.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { OriginClient } from "../../origin/origin.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { edgeTally } from "../observe/tally.worker.ts";
import { contextOf } from "../regions/ask-regions.ts";
import { regionsFor, reportChange } from "../regions/regions.worker.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import { shieldRegions } from "../route/shields.ts";
import { factsOf, releaseFailure } from "../store/release.ts";
import type { TierResponse, UpstreamRequest } from "../tier/tier.ts";
import { askOrigin, noteTransition, type OriginAccess } from "../upstream/ask-origin.worker.ts";
import { normaliseAnswers } from "../upstream/origin-answer.ts";
import { forOrigin, pass } from "../upstream/passed-request.ts";

/** A response, the region in which the request is counted, and the time from sending the request until the release. */
export interface DirectAnswer extends TierResponse {
  readonly countedIn: RegionId;
  readonly took: Millis;
}

/**
 * The origin's response, or a problem document that says why there is none. `signal` cancels the request. Keep the
 * invocation alive until this resolves: a turn at the gate and a change must not be lost with a client that
 * disconnects. `waitUntil` does so for probes of origins.
 */
export async function askDirectly(
  env: Environment,
  serving: AdmittedRequest,
  waitUntil: OriginAccess["waitUntil"],
  signal?: AbortSignal,
): Promise<DirectAnswer> {
  const sentAt = now();
  const { route } = serving.admitted;
  const { config, request, countedIn, access } = requestOf(env, serving, waitUntil, signal);
  const passed = await pass(request, route, {
    routes: config.routes,
    upstream: normaliseAnswers((asked) => askOrigin(forOrigin(asked, route), route, access)),
    invalidate: (change, extent) => reportChange(env, serving, { change, extent }, waitUntil),
  });
  const releasing = { vector: {}, drained: [] };
  const took = millis(now() - sentAt);
  if (passed.kind === "failure") {
    const outcome = { kind: "failed", detail: passed.code } as const;
    const response = releaseFailure(request, passed, { ...releasing, outcome, timings: { origin: took } });
    return { ...response, countedIn, took };
  }
  const { answer, outcome } = passed;
  const facts = factsOf("edge", { ...releasing, outcome, timings: answer.timings });
  return { status: answer.status, fields: answer.fields, body: answer.body, facts, countedIn, took };
}

/** A request from this edge to an origin, the region in which it is counted, and how origins are reached. */
export function requestOf(
  env: Environment,
  serving: AdmittedRequest,
  waitUntil: OriginAccess["waitUntil"],
  signal?: AbortSignal,
) {
  const { admitted, method, fields, upload, content } = serving;
  const { config, route } = admitted;
  const origin = config.origins[route.origin];
  const [shield] = origin === undefined ? [] : shieldRegions(origin, config);
  if (shield === undefined) throw new Error(`origin ${route.origin} is not configured`);
  const countedIn = regionsFor(env, admitted)[0]?.region ?? shield;
  const tally = edgeTally(countedIn);
  const keyed = keyOfAdmitted(admitted, fields);
  const context = { ...contextOf(serving, "", millis(LIMITS.requestBudgetMillis)), tier: "edge" } as const;
  const request: UpstreamRequest = { method, fields, upload, content, context, keyed, vector: {}, signal };
  const clientOf = (name: string) => clientFor(env, name, config.origins[name], tally);
  const access: OriginAccess = { config, tally, clientOf, waitUntil };
  return { config, request, countedIn, access };
}

/** The clients of origins at this edge, and when each was made. */
const clientsOf = perEdge(() => new Map<string, DirectClient>());

interface DirectClient {
  readonly origin: Origin;
  readonly client: WorkerOriginClient;
  readonly madeAt: EpochMillis;
}

function clientFor(env: Environment, name: string, origin: Origin | undefined, tally: Tally): WorkerOriginClient {
  if (origin === undefined) throw new Error(`origin ${name} is not configured`);
  const clients = clientsOf(env);
  const known = clients.get(name);
  // The platform may end an invocation in the middle of the code, which then never returns its turn or settles its
  // probe.
  if (known?.origin === origin && now() - known.madeAt < EDGE_LIMITS.directClientMillis) return known.client;
  // No share refuses a request below the bound. Beyond it, a reserve remains for other pages and clients.
  const maxConcurrent = Math.ceil(EDGE_LIMITS.directRequests / ORIGIN_LIMITS.largestShare);
  const bounded = { ...origin, maxConcurrent, maxQueued: 0 };
  const client: WorkerOriginClient = new OriginClient(name, bounded, {
    now,
    after,
    // Without a queue, an upload may begin at once: no other request waits for its client.
    gather: (body) => ({ body: Promise.resolve(body), cancel: () => void body.cancel().catch(() => undefined) }),
    count: (metric) => noteTransition(tally, name, metric),
    // A body needs a timer for each piece, so each exchange has timers that share ticks (config/runtime/timers.ts).
    send: (request) => originSender(env, name, origin, bodyTimers(millis(ORIGIN_LIMITS.directTickMillis)))(request),
  });
  clients.set(name, { origin, client, madeAt: now() });
  return client;
}
