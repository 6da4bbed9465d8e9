// The request log: collects a line for each request, and delivers batches to a URL or an R2 bucket (export/). A
// receiver may get a batch twice, with the same `Meridian-Log-Batch`.

import { LIMITS } from "../../config/limits.ts";
import { boundAs, type Environment } from "../../config/node/environment.worker.ts";
import { after, within } from "../../config/node/timers.worker.ts";
import type { RequestLogSettings } from "../../config/schema/request-log-schema.ts";
import { type Delivery, gzip, post } from "../../config/telemetry/post.worker.ts";
import type { Background } from "./background.worker.ts";
import type { LineBatch } from "./batch-buffer.ts";
import { Exporter } from "./exporter.worker.ts";
import { type LoggedRequest, logEntry } from "./log-entry.ts";

const exporter = new Exporter<RequestLogSettings>({
  name: "the request log",
  metric: "meridian_log_lines_total",
  deliver,
});

/** Logs a request if it is in the sample. `requestOf` is called only then. */
export function logRequest(
  settings: RequestLogSettings,
  requestOf: () => Omit<LoggedRequest, "region">,
  background: Background,
): void {
  if (settings.percent < 100 && Math.random() * 100 >= settings.percent) return;
  exporter.add(logEntry(settings, { ...requestOf(), region: background.region }), settings, background);
}

const TYPE = "application/x-ndjson";
/** After other errors, such as 413, the same batch would fail again and hold up all later ones. */
const RETRIED = [408, 429, 500, 502, 503, 504];

async function deliver(
  { id, at, lines }: LineBatch,
  { to, secretHeader }: RequestLogSettings,
  env: Environment,
): Promise<Delivery> {
  const text = lines.join("");
  if (typeof to === "string") {
    const fields = { "content-type": TYPE, "meridian-log-batch": id };
    return post({ to, secretHeader }, text, fields, { env, protocol: { retried: RETRIED }, after });
  }
  const bucket = boundAs(env, to.bucket) as R2Bucket | undefined;
  if (bucket === undefined) throw new Error(`wrangler.toml has no R2 bucket with the binding ${to.bucket}`);
  // The key is the same each time, so a repeated delivery replaces the object instead of adding its lines again.
  const [day, time] = new Date(at).toISOString().split("T");
  const key = `${day}/${time?.replaceAll(":", "-")}-${id}.ndjson.gz`;
  const put = bucket.put(key, gzip(text), { httpMetadata: { contentType: TYPE, contentEncoding: "gzip" } });
  // A put cannot be aborted.
  await within(after, LIMITS.exportSendMillis, (signal) => {
    const late = new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    return Promise.race([put, late]);
  });
  return { kind: "sent" };
}
