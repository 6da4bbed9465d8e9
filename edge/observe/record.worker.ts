// Everything that happens with an answered request besides the answer: it is counted, shown to listeners, logged and,
// in samples, traced and checked. No client waits for any of it. A request only leaves what it knows, and all requests
// of some milliseconds are recorded together. That takes a fraction of the time, because all of this code is then in
// the processor's caches.

import { log } from "../../config/log.worker.ts";
import { MEASURING_AGENT } from "../../config/metrics/measuring-agent.ts";
import { configOf, ownRegion } from "../../config/node/nodes.worker.ts";
import type { Config } from "../../config/schema/schema.ts";
import type { TailLine } from "../../config/tail/line.ts";
import { type EpochMillis, millis } from "../../config/units.ts";
import { regionsOf } from "../../config/world/places.ts";
import type { RegionId } from "../../config/world/regions.ts";
import type { Fields } from "../http/fields.ts";
import { tagsOf } from "../http/tags.ts";
import type { Admitted, RefusedRequest } from "../request/admit.ts";
import { cacheKey } from "../request/cache-key.ts";
import type { Background } from "./background.worker.ts";
import { BatchTimer } from "./batch-timer.worker.ts";
import type { CountedResponse } from "./count.ts";
import { EXPORT_LIMITS } from "./limits.ts";
import { selfCheck } from "./purge-check.worker.ts";
import { logRequest } from "./request-log.worker.ts";
import { responseReport } from "./response-report.ts";
import { showRequest } from "./tail.worker.ts";
import { tailLine } from "./tail-line.ts";
import { countRequest, edgeTally, pushWhenQuiet } from "./tally.worker.ts";
import { countTop } from "./top.worker.ts";
import { traceRequest } from "./traces.worker.ts";

/** What is recorded of a request. It must hold no body, because it outlives the response. */
interface RecordedRequest {
  readonly requestId: string;
  readonly arrivedAt: EpochMillis;
  /** As the client sent it. */
  readonly received: { readonly method: string; readonly url: string; readonly fields: Fields };
  readonly admitted: Admitted | RefusedRequest;
}

/** What is recorded of its response. */
interface RecordedResponse {
  readonly answeredAt: EpochMillis;
  readonly response: Omit<CountedResponse, "took">;
  /** The field Cache-Status, as the client received it. */
  readonly cacheStatus: string | undefined;
  /**
   * The region that answered. In production an edge belongs to no region, so requests that no region answered count for
   * the first configured one.
   */
  readonly region: RegionId | undefined;
}

export interface AnsweredRequest extends RecordedRequest, Omit<Background, "region"> {}

const timer = new BatchTimer(EXPORT_LIMITS.recordMillis);
let waiting: (RecordedRequest & RecordedResponse)[] = [];

/** Records a request in the background, a moment later. */
export function record(
  { env, waitUntil, requestId, arrivedAt, received, admitted }: AnsweredRequest,
  { answeredAt, response, cacheStatus, region }: RecordedResponse,
): void {
  waiting.push({ requestId, arrivedAt, received, admitted, answeredAt, response, cacheStatus, region });
  const all = () => recordAll({ env, waitUntil });
  timer.start(answeredAt, waitUntil, all);
  // Only if the request with the timer was cancelled.
  if (waiting.length >= EXPORT_LIMITS.recordedTogether) all();
}

function recordAll(background: Omit<Background, "region">): void {
  const requests = waiting;
  waiting = [];
  const config = configOf(background.env);
  for (const request of requests) {
    try {
      recordOne(request, config, background);
    } catch (problem) {
      log("error", "a request was not recorded", { requestId: request.requestId, problem: `${problem}` });
    }
  }
}

function recordOne(
  request: RecordedRequest & RecordedResponse,
  config: Config,
  { env, waitUntil }: Omit<Background, "region">,
): void {
  const { arrivedAt, answeredAt, requestId, received, admitted, response, cacheStatus } = request;
  const region = request.region ?? regionsOf(config)[0];
  if (region === undefined) return;
  const counted = { ...response, took: millis(answeredAt - arrivedAt) };
  if (ownRegion(env) === undefined || received.fields.get("user-agent") !== MEASURING_AGENT) {
    countRequest(region, counted);
    countTop(edgeTally(region), admitted, counted, answeredAt);
    const report = responseReport(request, counted, region);
    if (report !== undefined) edgeTally(region).responses.add(report);
  }
  const background = { region, env, waitUntil };
  pushWhenQuiet(answeredAt, background);

  let line: TailLine | undefined;
  const lineOf = (): TailLine => {
    line ??= tailLine(request, counted, config);
    return line;
  };
  showRequest(lineOf, background);
  const { given } = counted;
  const { requestLog, traces } = config.telemetry;
  if (requestLog !== undefined) {
    const header = (name: string) => received.fields.get(name);
    logRequest(requestLog, () => ({ line: lineOf(), counted, cacheStatus, header }), background);
  }
  if (traces !== undefined) {
    const traceOf = () => {
      const asked = given?.facts && { took: given.took, timings: given.facts.timings };
      const scheme = received.url.slice(0, received.url.indexOf(":"));
      return { line: lineOf(), scheme, cacheStatus, asked };
    };
    traceRequest(traces, { requestId, incoming: received.fields.get("traceparent") }, traceOf, background);
  }
  if (given?.facts?.seen !== undefined && admitted.kind === "admitted") {
    const { seen, answered } = given.facts;
    const responseOf = () => ({
      url: cacheKey({ url: admitted.url, fields: received.fields }, admitted.route).url,
      tags: tagsOf(given.fields),
      seen,
      outcome: answered.outcome,
    });
    selfCheck(request, responseOf, background);
  }
}
