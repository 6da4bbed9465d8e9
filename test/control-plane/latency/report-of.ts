// A latency report with given medians, for tests of what is made of reports.

import { epochMillis, millis } from "../../../config/runtime/units.ts";
import type { ProbeKind } from "../../../control-plane/latency/plan.ts";
import type { LatencyReport, Series } from "../../../control-plane/latency/report.ts";

/** A series whose percentiles follow from its p50. */
export const seriesOf = (p50: number): Series => ({
  count: 30,
  errors: 0,
  errorKinds: {},
  timeToFirstByte: {
    p50: millis(p50),
    p90: millis(p50 * 1.5),
    p99: millis(p50 * 2),
    min: millis(p50 / 2),
    max: millis(p50 * 2),
    mean: millis(p50),
  },
  times: [],
  outcomes: { hit: 30 },
  regions: {},
  statuses: { 200: 30 },
  serverTimingP50: {},
});

/** A report from one place, with these medians. */
export const reportOf = (
  medians: Readonly<Partial<Record<ProbeKind, number>>>,
  changes: Partial<LatencyReport> = {},
): LatencyReport => ({
  v: 1,
  url: "https://cdn.example/",
  startedAt: epochMillis(0),
  tookMillis: millis(1000),
  samples: 30,
  concurrency: 1,
  machineBusy: 0.2,
  clients: "here",
  places: [
    { name: "here", series: Object.fromEntries(Object.entries(medians).map(([kind, p50]) => [kind, seriesOf(p50)])) },
  ],
  notes: [],
  ...changes,
});
