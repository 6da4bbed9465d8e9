// Traces for a collector of OpenTelemetry (OTLP/HTTP): chooses requests, and delivers their spans in batches (export/).

import type { Environment } from "../../config/node/environment.worker.ts";
import { after, now } from "../../config/node/timers.worker.ts";
import type { TracesSettings } from "../../config/schema/traces-schema.ts";
import { OTLP } from "../../config/telemetry/otlp.ts";
import { type Delivery, post } from "../../config/telemetry/post.worker.ts";
import { traceOf } from "../request/trace.ts";
import type { Background } from "./background.worker.ts";
import type { LineBatch } from "./batch-buffer.ts";
import { ChosenTraces } from "./chosen-traces.ts";
import { Exporter } from "./exporter.worker.ts";
import { exportRequest, type RecordedTrace, spansOf } from "./spans.ts";

const exporter = new Exporter<TracesSettings>({ name: "traces", metric: "meridian_traces_total", deliver });
const chosen = new ChosenTraces();

/** Traces a request if it is sampled. `requestOf` is called only then. `incoming`: the client's `traceparent`. */
export function traceRequest(
  settings: TracesSettings,
  { requestId, incoming }: { readonly requestId: string; readonly incoming: string | undefined },
  requestOf: () => Omit<RecordedTrace, "context" | "region">,
  background: Background,
): void {
  const context = traceOf(incoming, requestId, settings.percent);
  if (!chosen.includes(context, now())) return;
  exporter.add(spansOf({ ...requestOf(), context, region: background.region }), settings, background);
}

function deliver({ lines }: LineBatch, settings: TracesSettings, env: Environment): Promise<Delivery> {
  return post(settings, exportRequest(lines), { "content-type": "application/json" }, { env, protocol: OTLP, after });
}
