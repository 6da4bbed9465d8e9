// What a collector of OpenTelemetry learns from a meter, also over restarts.

import { expect, test } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { METRICS, type MetricName, TIME_BUCKETS } from "../../../config/runtime/metrics/metric-catalogue.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { MeterLedger, type StoredLedger } from "../../../control-plane/meter/ledger.ts";
import { metricRequests, otlpName } from "../../../control-plane/meter/otlp-metrics.ts";
import { MetricStreams } from "../../fixtures/otlp-metrics.ts";

const START = 1_796_000_000_000;
const at = (seconds: number) => epochMillis(START + 1_000 * seconds);
const hit = { tier: "shard", outcome: "hit", status: "2xx", route: "pages" } as const;

/** What `requests` hits count, as a push of an isolate. */
function pushOf(requests: number, source = "an isolate") {
  const counters = new Counters(source, "weur");
  counters.count("meridian_requests_total", hit, requests);
  counters.observe("meridian_time_to_first_byte_seconds", { tier: "shard" }, 0.004);
  counters.set("meridian_origin_concurrency_ratio", { origin: "shop", shard: "0" }, 0.5);
  const push = counters.takeDeltas();
  if (push === undefined) throw new Error("nothing was counted");
  return push;
}

const exported = (ledger: MeterLedger, seconds: number, max?: number): string[] => {
  const scraped = { meridian_region_up: 1 };
  return metricRequests(
    { deployment: "local", region: "weur", scraped, at: at(seconds), ...ledger.totals(at(seconds)) },
    max,
  );
};

test("a collector accepts every message, and finds the counts, times and states", () => {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  ledger.add(pushOf(3), at(1));
  const streams = new MetricStreams();
  for (const message of exported(ledger, 2)) expect(streams.receive(message)).toEqual([]);
  const attributes = Object.fromEntries(Object.entries(hit).map(([label, value]) => [`meridian.${label}`, value]));
  expect(streams.total("meridian.requests", { "meridian.region": "weur", ...attributes })).toBe(3);
  expect(streams.total("http.server.request.duration", { "meridian.tier": "shard" })).toBe(1);
  expect(streams.total("meridian.origin_concurrency_ratio", { "meridian.origin": "shop" })).toBe(0.5);
  expect(streams.total("meridian.region_up")).toBe(1);
});

test("counts continue over a restart from the same start, and another disk has series of its own", () => {
  const streams = new MetricStreams();
  let stored: StoredLedger | undefined;
  for (const [seconds, total, resets] of [
    [10, 3, 0],
    [20, 6, 0],
  ] as const) {
    const ledger = new MeterLedger(structuredClone(stored), at(seconds - 5), `isolate ${seconds}`);
    ledger.add(pushOf(3, `edge ${seconds}`), at(seconds - 1));
    for (const message of exported(ledger, seconds)) expect(streams.receive(message)).toEqual([]);
    expect([streams.total("meridian.requests"), streams.resets]).toEqual([total, resets]);
    stored = ledger.stored();
  }
  const lost = new MeterLedger(undefined, at(25), "another isolate");
  lost.add(pushOf(1), at(26));
  for (const message of exported(lost, 30)) expect(streams.receive(message)).toEqual([]);
  expect(streams.total("meridian.requests")).toBe(6 + 1);
  expect(streams.resets).toBe(0);
});

test("many series are divided among messages of a limited size", () => {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  ledger.add(pushOf(3), at(1));
  const streams = new MetricStreams();
  const messages = exported(ledger, 2, 2);
  for (const message of messages) expect(streams.receive(message)).toEqual([]);
  expect([messages.length, streams.points.size]).toEqual([2, 4]);
});

test("a metric's name turns into its name in Prometheus again, by the rules of Prometheus", () => {
  for (const name of Object.keys(METRICS) as MetricName[]) {
    const suffix = METRICS[name].kind === "counter" ? "_total" : "";
    const translated = `${otlpName(name).replaceAll(".", "_")}${suffix}`;
    expect(translated).toBe(name === "meridian_time_to_first_byte_seconds" ? "http_server_request_duration" : name);
  }
});

test("the stand-in refuses what no collector should get", () => {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  ledger.add(pushOf(3), at(1));
  const [message = ""] = exported(ledger, 2);
  const errorsOf = (changed: string, streams = new MetricStreams()) => streams.receive(changed).join("\n");
  expect(errorsOf(message.replace('"asInt":"3"', '"asInt":3'))).toContain("asInt");
  expect(errorsOf(message.replace('"aggregationTemporality":2', '"aggregationTemporality":1'))).toContain(
    "Temporality",
  );
  expect(errorsOf(message.replace(`"explicitBounds":[${TIME_BUCKETS[0]},`, '"explicitBounds":['))).toContain("buckets");
  const streams = new MetricStreams();
  expect(errorsOf(message, streams)).toBe("");
  const [later = ""] = exported(ledger, 3);
  expect(errorsOf(later.replace('"asInt":"3"', '"asInt":"2"'), streams)).toContain("decreases without a new start");
});
