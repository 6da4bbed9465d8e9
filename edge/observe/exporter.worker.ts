// Sends an isolate's request log to a URL or an R2 bucket, and its traces to a collector of OpenTelemetry (OTLP/HTTP):
// every few seconds, and at once if there is enough for a batch. No request waits for it. A batch that fails is sent
// again after a pause, so a receiver may get it twice; a batch of the log has the same `Meridian-Log-Batch` each time.
// Only a request starts a timer: after the last one, nothing is repeated.

import { LIMITS } from "../../config/limits.ts";
import { boundAs, type Environment } from "../../config/rpc/environment.worker.ts";
import { deploymentName } from "../../config/rpc/nodes.worker.ts";
import { type Delivery, gzip, post } from "../../config/rpc/telemetry-post.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { log } from "../../config/runtime/log.worker.ts";
import { Backoff } from "../../config/runtime/telemetry/backoff.ts";
import { OTLP } from "../../config/runtime/telemetry/otlp.ts";
import { after, sleep, within } from "../../config/runtime/time/timers.worker.ts";
import type { RequestLogSettings, TracesSettings } from "../../config/schema/telemetry-schema.ts";
import { type Background, BatchTimer } from "./background.worker.ts";
import { BatchBuffer, type LineBatch } from "./batch-buffer.ts";
import { edgeCounters } from "./counters.worker.ts";
import { exportRequest } from "./spans.ts";

/**
 * How long lines are gathered before they are sent. It limits the requests to the receiver, and little is lost if an
 * isolate ends.
 */
export const EXPORT_GATHERED_MILLIS = 5_000;
/** A batch of this size is sent at once. A line of the log has about 350 characters, and a trace 2,000. */
export const EXPORT_BATCH_CHARACTERS = 256_000;
/** The maximum number of characters that an isolate buffers for a receiver. Beyond that, new lines are dropped. */
export const EXPORT_CHARACTERS = 768_000;
/** The grace time after a delivery's timeout. A delivery that still has no result counts as ended by the platform. */
const EXPORT_LATE_MILLIS = 1_000;

/** What is exported, and how a batch gets to its receiver. */
interface ExportKind<Settings> {
  /** The export's name in warnings. */
  readonly name: string;
  readonly metric: "meridian_log_lines_total" | "meridian_traces_total";
  /** Sends one batch. A rejection counts as a failed delivery. */
  readonly deliver: (batch: LineBatch, settings: Settings, env: Environment) => Promise<Delivery>;
}

export class Exporter<Settings> {
  readonly #kind: ExportKind<Settings>;
  readonly #buffer = new BatchBuffer(
    {
      characters: EXPORT_CHARACTERS,
      batchCharacters: EXPORT_BATCH_CHARACTERS,
      deliveryMillis: LIMITS.exportSendMillis + EXPORT_LATE_MILLIS,
    },
    () => crypto.randomUUID(),
  );
  readonly #timer = new BatchTimer(EXPORT_GATHERED_MILLIS);
  readonly #backoff = new Backoff();
  /** Until when a full batch waits: a delivery is under way, or the receiver has just failed. */
  #busyUntil = Number.NEGATIVE_INFINITY;

  constructor(kind: ExportKind<Settings>) {
    this.#kind = kind;
  }

  add(line: string, settings: Settings, { region, env, waitUntil }: Background): void {
    this.#buffer.add(line);
    const now = Date.now();
    const send = () => this.#send(settings, region, env);
    this.#timer.start(now, waitUntil, send);
    if (!this.#buffer.isFull || now < Math.max(this.#busyUntil, this.#backoff.until)) return;
    this.#busyUntil = now + LIMITS.exportSendMillis;
    waitUntil(sleep(0).then(send));
  }

  /**
   * Sends what waits now. Lines that are added meanwhile wait for a timer of their own: a delivery that continued with
   * them would send many small batches.
   */
  async #send(settings: Settings, region: RegionId, env: Environment): Promise<void> {
    this.#count(region, "dropped", this.#buffer.takeDropped());
    if (Date.now() < this.#backoff.until) return;
    this.#busyUntil = Date.now() + LIMITS.exportSendMillis;
    for (const batch of this.#buffer.due(Date.now())) {
      // A concurrent delivery may have failed meanwhile.
      if (Date.now() < this.#backoff.until) return;
      if (!this.#buffer.begin(batch, Date.now())) continue;
      const delivery = await this.#kind
        .deliver(batch, settings, env)
        .catch((problem): Delivery => ({ kind: "failed", problem: `${problem}` }));
      this.#finish(batch, delivery, region);
      if (delivery.kind === "failed") return;
    }
    this.#busyUntil = Number.NEGATIVE_INFINITY;
  }

  #finish(batch: LineBatch, delivery: Delivery, region: RegionId): void {
    const { name } = this.#kind;
    const lines = batch.lines.length;
    this.#count(region, "dropped", this.#buffer.takeDropped());
    if (delivery.kind === "failed") {
      this.#buffer.failed(batch);
      this.#backoff.failed(Date.now(), Math.random(), delivery.retryAfterMillis);
      log("warn", `${name} cannot be delivered`, { lines, problem: delivery.problem });
      return;
    }
    this.#buffer.done(batch);
    this.#backoff.responded();
    if (delivery.kind === "dropped") {
      log("warn", `the receiver of ${name} refuses a batch`, { lines, status: delivery.status });
    } else if (delivery.partly !== undefined) {
      log("warn", `the receiver of ${name} objects to a part of a batch`, { lines, ...delivery.partly });
    }
    // A collector reports how many spans it rejected, but not their traces. Assume that each belonged to a different
    // trace.
    const dropped = delivery.kind === "dropped" ? lines : Math.min(lines, delivery.partly?.rejected ?? 0);
    this.#count(region, "dropped", dropped);
    this.#count(region, "sent", lines - dropped);
  }

  #count(region: RegionId, delivery: "sent" | "dropped", lines: number): void {
    if (lines > 0) edgeCounters(region).count(this.#kind.metric, { delivery }, lines);
  }
}

/** Exports traces. Each line holds the spans of one request (spans.ts). */
export const traceExporter = new Exporter<TracesSettings>({
  name: "traces",
  metric: "meridian_traces_total",
  deliver: ({ lines }, settings, env) =>
    post(
      settings,
      exportRequest(lines, deploymentName(env)),
      { "content-type": "application/json" },
      { env, protocol: OTLP, after },
    ),
});

export const logExporter = new Exporter<RequestLogSettings>({
  name: "the request log",
  metric: "meridian_log_lines_total",
  deliver: deliverLog,
});

const LOG_TYPE = "application/x-ndjson";
/**
 * The statuses after which a batch is resent. After others, such as 413, it would fail again and hold up all later
 * ones.
 */
const RETRIED = [408, 429, 500, 502, 503, 504];

async function deliverLog(
  { id, at, lines }: LineBatch,
  { to, secretHeader }: RequestLogSettings,
  env: Environment,
): Promise<Delivery> {
  const text = lines.join("");
  if (typeof to === "string") {
    const headers = { "content-type": LOG_TYPE, "meridian-log-batch": id };
    return post({ to, secretHeader }, text, headers, { env, protocol: { retried: RETRIED }, after });
  }
  const bucket = boundAs(env, to.bucket) as R2Bucket | undefined;
  if (bucket === undefined) throw new Error(`wrangler.toml has no R2 bucket with the binding ${to.bucket}`);
  // The key is the same each time, so a repeated delivery replaces the object instead of adding its lines again.
  const [day, time] = new Date(at).toISOString().split("T");
  const key = `${day}/${time?.replaceAll(":", "-")}-${id}.ndjson.gz`;
  const put = bucket.put(key, gzip(text), { httpMetadata: { contentType: LOG_TYPE, contentEncoding: "gzip" } });
  // An R2 put cannot be aborted, so the timeout only stops waiting for it.
  await within(after, LIMITS.exportSendMillis, (signal) => {
    const late = new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    return Promise.race([put, late]);
  });
  return { kind: "sent" };
}
