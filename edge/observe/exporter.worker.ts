// Sends what an isolate has collected about requests: every few seconds, and at once if that is enough for a batch. No
// request waits for it. A batch that fails is sent again after a pause, so a receiver may get it twice. Only a
// request starts a timer: after the last one, nothing is repeated.

import { LIMITS } from "../../config/limits.ts";
import { log } from "../../config/log.worker.ts";
import type { Environment } from "../../config/node/environment.worker.ts";
import { Backoff } from "../../config/telemetry/backoff.ts";
import type { Delivery } from "../../config/telemetry/post.worker.ts";
import type { RegionId } from "../../config/world/regions.ts";
import type { Background } from "./background.worker.ts";
import { BatchBuffer, type LineBatch } from "./batch-buffer.ts";
import { BatchTimer } from "./batch-timer.worker.ts";
import { EXPORT_LIMITS } from "./limits.ts";
import { edgeTally } from "./tally.worker.ts";

/** What is exported, and how a batch gets to its receiver. */
export interface ExportKind<Settings> {
  /** As the log calls it. */
  readonly name: string;
  readonly metric: "meridian_log_lines_total" | "meridian_traces_total";
  /** A rejection counts as a delivery that failed. */
  readonly deliver: (batch: LineBatch, settings: Settings, env: Environment) => Promise<Delivery>;
}

export class Exporter<Settings> {
  readonly #kind: ExportKind<Settings>;
  readonly #buffer = new BatchBuffer(
    {
      characters: EXPORT_LIMITS.exportCharacters,
      batchCharacters: EXPORT_LIMITS.exportBatchCharacters,
      deliveryMillis: LIMITS.exportSendMillis + EXPORT_LIMITS.exportLateMillis,
    },
    () => crypto.randomUUID(),
  );
  readonly #timer = new BatchTimer(EXPORT_LIMITS.exportGatheredMillis);
  readonly #backoff = new Backoff();
  /** Until when a full batch waits: a delivery is under way, or the receiver has just failed. */
  #busyUntil = Number.NEGATIVE_INFINITY;

  constructor(kind: ExportKind<Settings>) {
    this.#kind = kind;
  }

  /** Adds a line, and sees to its delivery. */
  add(line: string, settings: Settings, { region, env, waitUntil }: Background): void {
    this.#buffer.add(line);
    const now = Date.now();
    const send = () => this.#send(settings, region, env);
    this.#timer.start(now, waitUntil, send);
    if (!this.#buffer.isFull || now < Math.max(this.#busyUntil, this.#backoff.until)) return;
    this.#busyUntil = now + LIMITS.exportSendMillis;
    waitUntil(new Promise((resolve) => setTimeout(resolve, 0)).then(send));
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
      this.#settle(batch, delivery, region);
      if (delivery.kind === "failed") return;
    }
    this.#busyUntil = Number.NEGATIVE_INFINITY;
  }

  #settle(batch: LineBatch, delivery: Delivery, region: RegionId): void {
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
    this.#backoff.answered();
    if (delivery.kind === "dropped") {
      log("warn", `the receiver of ${name} refuses a batch`, { lines, status: delivery.status });
    } else if (delivery.partly !== undefined) {
      log("warn", `the receiver of ${name} objects to a part of a batch`, { lines, ...delivery.partly });
    }
    // A collector says how many spans it rejected, but not of which traces. Each may have been of another one.
    const dropped = delivery.kind === "dropped" ? lines : Math.min(lines, delivery.partly?.rejected ?? 0);
    this.#count(region, "dropped", dropped);
    this.#count(region, "sent", lines - dropped);
  }

  #count(region: RegionId, delivery: "sent" | "dropped", lines: number): void {
    if (lines > 0) edgeTally(region).count(this.#kind.metric, { delivery }, lines);
  }
}
