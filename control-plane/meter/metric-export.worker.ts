// Sends a region's metrics to a collector of OpenTelemetry (OTLP/HTTP with JSON), if the configuration names one. The
// meter's alarm starts it, so it costs nothing while the region is idle, and no request waits for it. What a collector
// misses is in the next message.

import { LIMITS } from "../../config/limits.ts";
import { tryNode } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { configOf, deploymentName, nodesOf } from "../../config/rpc/nodes.worker.ts";
import { post } from "../../config/rpc/telemetry-post.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { log } from "../../config/runtime/log.worker.ts";
import type { MeterTotals } from "../../config/runtime/metrics/counters.ts";
import { Backoff } from "../../config/runtime/telemetry/backoff.ts";
import { OTLP } from "../../config/runtime/telemetry/otlp.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { MetricsSettings } from "../../config/schema/telemetry-schema.ts";
import type { HubState, ReceiptPage } from "../hub/commands.ts";
import { hubMetrics, purgeMetrics, type ScrapedMetrics } from "./hub-metrics.ts";
import { METER_LIMITS } from "./limits.ts";
import { metricRequests } from "./otlp-metrics.ts";
import { zeroSeries } from "./prometheus.ts";

/**
 * The backoff for the collector, shared by the isolate's meters. It is global, because the platform evicts an idle
 * Durable Object after seconds.
 */
const collectorBackoff = new Backoff();

export class MetricExport {
  readonly #env: Environment;
  readonly #after: After;
  readonly #backoff: Backoff;
  #isSending = false;
  /** When the last export was attempted. */
  #sentAt = Number.NEGATIVE_INFINITY;

  constructor(env: Environment, after: After, backoff: Backoff = collectorBackoff) {
    this.#backoff = backoff;
    this.#env = env;
    this.#after = after;
  }

  get #settings(): MetricsSettings | undefined {
    return configOf(this.#env).telemetry.metrics;
  }

  /**
   * When the next export is due; undefined if there is no collector. While a send is in progress, the time is in the
   * future, because an alarm in the past would fire again and again.
   */
  get dueAt(): EpochMillis | undefined {
    const settings = this.#settings;
    const from = this.#isSending ? Date.now() : this.#sentAt;
    return settings && epochMillis(Math.max(this.#backoff.until, from + 1000 * settings.everySeconds));
  }

  /**
   * Builds the messages for the collector, if an export is due; `totals` is called only then. Send them only after the
   * counts in them are stored, so that no count ever decreases.
   */
  async prepare(region: RegionId, totals: () => MeterTotals): Promise<readonly string[]> {
    const now = epochMillis(Date.now());
    if (this.dueAt === undefined || now < this.dueAt) return [];
    this.#sentAt = now;
    const scraped = await this.#scrape(region, now);
    const { since, totals: counted } = totals();
    const counters = { ...zeroSeries(Object.keys(configOf(this.#env).origins)), ...counted.counters };
    return metricRequests({
      deployment: deploymentName(this.#env),
      region,
      since,
      totals: { ...counted, counters },
      scraped,
      at: epochMillis(Date.now()),
    });
  }

  /** Sends messages one after another, until one fails. Never rejects. */
  async send(messages: readonly string[]): Promise<void> {
    const settings = this.#settings;
    if (settings === undefined || messages.length === 0) return;
    const how = { env: this.#env, protocol: OTLP, after: this.#after };
    this.#isSending = true;
    try {
      for (const message of messages) {
        const delivery = await post(settings, message, { "content-type": "application/json" }, how);
        if (delivery.kind === "failed") {
          this.#backoff.failed(Date.now(), Math.random(), delivery.retryAfterMillis);
          log("warn", "metrics cannot be delivered", { problem: delivery.problem });
          return;
        }
        this.#backoff.responded();
        if (delivery.kind === "dropped") log("warn", "the collector refuses metrics", { status: delivery.status });
        else if (delivery.partly) log("warn", "the collector objects to some metrics", { ...delivery.partly });
      }
    } finally {
      this.#isSending = false;
    }
  }

  /** Fetches the metrics that come from the region's hub. A hub that does not respond is no error. */
  async #scrape(region: RegionId, now: EpochMillis): Promise<ScrapedMetrics> {
    const [hub, purges] = await Promise.all([
      this.#callHub<HubState>(region, "/state"),
      this.#callHub<ReceiptPage>(region, `/purges?limit=${LIMITS.receiptsPage}&scopes=none`),
    ]);
    return {
      ...hubMetrics(hub),
      ...(hub !== undefined && { meridian_region_drained: hub.drained.includes(region) ? 1 : 0 }),
      meridian_meter_up: 1,
      ...(purges !== undefined && purgeMetrics(purges, now)),
    };
  }

  async #callHub<Body>(region: RegionId, path: string): Promise<Body | undefined> {
    const request = { path, timeoutMillis: METER_LIMITS.collectTimeoutMillis, after: this.#after };
    return tryNode<Body>(() => nodesOf(this.#env).hub(region), request);
  }
}
