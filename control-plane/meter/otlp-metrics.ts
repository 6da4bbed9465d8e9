// A region's metrics in the JSON encoding of OTLP. Sums and histograms are cumulative: they count from the time at
// which the meter's ledger began, which a restart keeps. So a message that is lost costs nothing. Each ledger has its
// own series: if two wrote to the same one, a collector would see repeated counter resets.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type MeterTotals, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";
import { METRICS, type MetricName, metricOf, TIME_BUCKETS } from "../../config/runtime/metrics/metric-catalogue.ts";
import { attributesOf, inNanoseconds } from "../../config/runtime/telemetry/otlp.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ScrapedMetrics } from "./hub-metrics.ts";

/**
 * The maximum number of series in one message to an OpenTelemetry collector: about 300 KB before compression.
 * Collectors accept 20 MB by default.
 */
const EXPORTED_POINTS = 1_000;

/** A snapshot of the metrics of a region's meter and hub. */
export interface ExportedMetrics extends Pick<MeterTotals, "since" | "totals"> {
  /**
   * The name by which a receiver tells production from other deployments: the control host, or `local` for every local
   * run.
   */
  readonly deployment: string;
  readonly region: RegionId;
  readonly scraped: ScrapedMetrics;
  readonly at: EpochMillis;
}

/** `AGGREGATION_TEMPORALITY_CUMULATIVE`. */
const CUMULATIVE = 2;

/** The metrics that have a standard name in OpenTelemetry's semantic conventions. */
const STANDARD: Readonly<Partial<Record<MetricName, string>>> = {
  meridian_time_to_first_byte_seconds: "http.server.request.duration",
};

/** Converts `meridian_requests_total` to `meridian.requests`. Prometheus converts it back when it receives OTLP. */
export const otlpName = (name: MetricName): string =>
  STANDARD[name] ?? name.replace("meridian_", "meridian.").replace(/_total$/, "");

const UNITS: readonly (readonly [part: RegExp, unit: string])[] = [
  [/_seconds$/, "s"],
  [/_bytes(_total)?$/, "By"],
  [/_ratio$/, "1"],
];

interface MetricPoint {
  readonly name: MetricName;
  readonly point: object;
}

/** The bodies of requests to a collector (`ExportMetricsServiceRequest`), each with at most `max` series. */
export function metricRequests(exported: ExportedMetrics, max: number = EXPORTED_POINTS): string[] {
  const points = pointsOf(exported);
  const { deployment, region, since } = exported;
  const resource = {
    attributes: attributesOf({
      "service.name": "meridian",
      "service.instance.id": `${deployment}/${region}/${since}`,
      "deployment.environment.name": deployment,
    }),
  };
  return Array.from({ length: Math.ceil(points.length / max) }, (_, index) => {
    const metrics = metricsOf(points.slice(index * max, (index + 1) * max));
    return JSON.stringify({
      resourceMetrics: [{ resource, scopeMetrics: [{ scope: { name: "meridian" }, metrics }] }],
    });
  });
}

function metricsOf(points: readonly MetricPoint[]): object[] {
  return [...Map.groupBy(points, ({ name }) => name)].map(([name, own]) => {
    const { kind, help } = metricOf(name);
    const dataPoints = own.map(({ point }) => point);
    const unit = UNITS.find(([part]) => part.test(name))?.[1];
    return {
      name: otlpName(name),
      description: help,
      ...(unit !== undefined && { unit }),
      ...(kind === "counter" && { sum: { aggregationTemporality: CUMULATIVE, isMonotonic: true, dataPoints } }),
      ...(kind === "histogram" && { histogram: { aggregationTemporality: CUMULATIVE, dataPoints } }),
      ...(kind === "gauge" && { gauge: { dataPoints } }),
    };
  });
}

/** One point for each series, in the catalogue's order, so that a metric is rarely divided between two messages. */
function pointsOf({ region, totals, since, scraped, at }: ExportedMetrics): MetricPoint[] {
  const timeUnixNano = inNanoseconds(at);
  const counted = { startTimeUnixNano: inNanoseconds(since), timeUnixNano };
  const series = <Value>(values: Readonly<Record<string, Value>>, encode: (value: Value) => object): MetricPoint[] =>
    Object.entries(values).flatMap(([key, value]) => {
      const found = parseSeriesKey(key);
      if (found === undefined) return [];
      const labels = Object.entries(found.labels).map(([label, text]) => [`meridian.${label}`, text]);
      const attributes = attributesOf({ "meridian.region": region, ...Object.fromEntries(labels) });
      return [{ name: found.name, point: { attributes, ...encode(value) } }];
    });
  const points = [
    ...series({ ...totals.gauges, ...scraped }, (value) => ({ timeUnixNano, asDouble: value })),
    ...series(totals.counters, (value) => ({ ...counted, asInt: `${Math.round(value)}` })),
    ...series(totals.distributions, ({ buckets, sum }) => ({
      ...counted,
      count: `${buckets.reduce((before, count) => before + count, 0)}`,
      sum,
      bucketCounts: buckets.map(String),
      explicitBounds: TIME_BUCKETS,
    })),
  ];
  return points.sort((a, b) => ORDER.indexOf(a.name) - ORDER.indexOf(b.name));
}

const ORDER = Object.keys(METRICS);
