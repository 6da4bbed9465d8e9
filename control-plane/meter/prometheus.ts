// Metrics in Prometheus's text exposition format 0.0.4: one family at a time, with HELP and TYPE, then a line for each
// series of each region. It only formats. https://prometheus.io/docs/instrumenting/exposition_formats/

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import {
  type Distribution,
  type Measurements,
  parseSeriesKey,
  type SeriesKey,
  seriesKey,
} from "../../config/runtime/metrics/counters.ts";
import {
  LABEL_VALUES,
  type Label,
  METRICS,
  type MetricName,
  metricOf,
  type ScrapedName,
  TIME_BUCKETS,
} from "../../config/runtime/metrics/metric-catalogue.ts";

export const EXPOSITION_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** One region's series: those from its meter, if it responded, and those computed for this scrape. */
export interface RegionMetrics {
  readonly region: RegionId;
  readonly totals?: Measurements;
  readonly scraped: Readonly<Partial<Record<ScrapedName, number>>>;
}

/**
 * The text for all regions: families in the catalogue's order, series in a stable order. Empty families are omitted.
 */
export function expose(regions: readonly RegionMetrics[]): string {
  const families = new Map<MetricName, string[]>();
  const linesOf = (name: MetricName): string[] => families.getOrInsertComputed(name, () => []);
  for (const { region, totals, scraped } of regions) {
    for (const [name, value] of Object.entries(scraped) as [ScrapedName, number][]) {
      linesOf(name).push(line(name, { region }, value));
    }
    for (const [key, value] of sorted({ ...totals?.counters, ...totals?.gauges })) {
      const series = parseSeriesKey(key);
      if (series !== undefined) linesOf(series.name).push(line(series.name, { region, ...series.labels }, value));
    }
    for (const [key, value] of sorted(totals?.distributions ?? {})) {
      const series = parseSeriesKey(key);
      if (series !== undefined)
        linesOf(series.name).push(...histogram(series.name, { region, ...series.labels }, value));
    }
  }
  const text: string[] = [];
  for (const name of Object.keys(METRICS) as MetricName[]) {
    const lines = families.get(name);
    if (lines === undefined) continue;
    text.push(`# HELP ${name} ${escapeHelp(metricOf(name).help)}`, `# TYPE ${name} ${metricOf(name).kind}`, ...lines);
  }
  return text.length === 0 ? "" : `${text.join("\n")}\n`;
}

/** Every series of the metrics that begin at 0 (`fromZero` in the catalogue), for these origins. */
export function zeroSeries(origins: readonly string[]): Readonly<Record<SeriesKey, number>> {
  const valuesOf = (label: Label): readonly string[] =>
    label in LABEL_VALUES ? LABEL_VALUES[label as keyof typeof LABEL_VALUES] : origins;
  const keys = (Object.keys(METRICS) as MetricName[])
    .filter((name) => metricOf(name).fromZero === true)
    .flatMap((name) => {
      let series: Readonly<Partial<Record<Label, string>>>[] = [{}];
      for (const label of metricOf(name).labels)
        series = series.flatMap((labels) => valuesOf(label).map((value) => ({ ...labels, [label]: value })));
      return series.map((labels) => seriesKey(name, labels));
    });
  return Object.fromEntries(keys.map((key) => [key, 0]));
}

type Labels = Readonly<Partial<Record<Label | "region" | "le", string>>>;

const sorted = <Value>(record: Readonly<Record<string, Value>>): [string, Value][] =>
  Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1));

function line(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeLabel(text)}"`);
  return `${name}{${pairs.join(",")}} ${value}`;
}

// Prometheus buckets are cumulative; the last one, `+Inf`, equals the count.
function histogram(name: string, labels: Labels, distribution: Distribution): string[] {
  let below = 0;
  const buckets = distribution.buckets.map((count, index) => {
    below += count;
    return line(`${name}_bucket`, { ...labels, le: String(TIME_BUCKETS[index] ?? "+Inf") }, below);
  });
  return [...buckets, line(`${name}_sum`, labels, distribution.sum), line(`${name}_count`, labels, below)];
}

const escapeHelp = (text: string): string => text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
const escapeLabel = (text: string): string => escapeHelp(text).replaceAll('"', '\\"');
