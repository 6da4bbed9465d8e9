// Aggregates observations into a report. It keeps every time, since a comparison with another run needs them.
// `notes.ts` interprets the numbers.

import type { HitSource } from "../../config/runtime/metrics/hit-source.ts";
import type { PlanLimit } from "../../config/runtime/platform/plan-limits.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import type { ConnectionError } from "../site/connection-errors.ts";
import { quantile } from "./compare/quantiles.ts";
import type { CacheOutcome, Observation } from "./observation.ts";
import type { ProbePlace } from "./places.ts";
import { PROBE_KINDS, type Probe, type ProbeKind } from "./plan.ts";
import type { LatencyDistribution, PlaceReport, Series } from "./report.ts";

export type ProbeResult =
  | {
      readonly kind: "responded";
      readonly observation: Observation;
      readonly timeToFirstByte: Millis;
      /** Absent if the probe did not read the whole body. */
      readonly timeToLastByte?: Millis;
    }
  | ProbeFailure;

/** The page or a file of a page view. `took` lasts from its request to its last byte. */
export interface TimedResponse {
  readonly kind: "loaded";
  readonly name: string;
  readonly observation: Observation;
  readonly took: Millis;
}

export type ViewResult =
  | {
      readonly kind: "viewed";
      readonly took: Millis;
      readonly page: TimedResponse;
      readonly files: readonly TimedResponse[];
    }
  | ProbeFailure;

/**
 * A failed probe. Any status other than 2xx is a failure, because the time of an error page or a redirect says nothing
 * about the site.
 */
export interface ProbeFailure {
  readonly kind: "failed";
  readonly reason: string;
  /** Set if there was no response. */
  readonly error?: ConnectionError;
  /** Set if there was a response whose status was not 2xx. */
  readonly status?: number;
  /** The target of a redirect, as the response has it. */
  readonly location?: string;
  /** Set if the response is Cloudflare's error page for an exceeded limit of the plan. */
  readonly limit?: PlanLimit;
}

interface LatencyCounters {
  errors: number;
  /** For page views, each file's times by its name. */
  files?: Map<string, Millis[]>;
  /** The times to first byte or of page views, in the order of the responses. */
  readonly times: Millis[];
  readonly lastByte: Millis[];
  readonly handshakes: Millis[];
  readonly timings: Map<string, Millis[]>;
  readonly errorKinds: Map<string, number>;
  readonly outcomes: Map<string, number>;
  hitsFrom?: Record<HitSource, number>;
  readonly regions: Map<string, number>;
  readonly statuses: Map<string, number>;
}

/** Collects a run's results, ignoring the uncounted first round. */
export class Collector {
  readonly #places: readonly ProbePlace[];
  readonly #counters = new Map<string, LatencyCounters>();

  constructor(places: readonly ProbePlace[]) {
    this.#places = places;
  }

  add(probe: Probe, result: ProbeResult | ViewResult): void {
    if (probe.round === 0) return;
    const counters = this.#countersOf(probe.place, probe.kind);
    if (result.kind === "failed") {
      counters.errors++;
      increment(counters.errorKinds, result.reason);
      return;
    }
    if (result.kind === "viewed") {
      counters.times.push(rounded(result.took));
      counters.files ??= new Map();
      for (const { name, took } of result.files) counters.files.getOrInsertComputed(name, () => []).push(rounded(took));
      for (const { observation } of [result.page, ...result.files]) countResponse(counters, observation);
      return;
    }
    const { observation } = result;
    counters.times.push(rounded(result.timeToFirstByte));
    if (result.timeToLastByte !== undefined) counters.lastByte.push(rounded(result.timeToLastByte));
    if (observation.handshakes !== undefined) counters.handshakes.push(rounded(millis(observation.handshakes)));
    countResponse(counters, observation);
    for (const [tier, milliseconds] of Object.entries(observation.timings)) {
      const times = counters.timings.getOrInsertComputed(tier, () => []);
      times.push(millis(milliseconds));
    }
  }

  /** Whether any edge had a copy of the warm URL. */
  get hasCopies(): boolean {
    return this.#places.some((_place, index) => {
      const { edge = 0, confirmed = 0 } = this.#counters.get(`${index} warm`)?.hitsFrom ?? {};
      return edge + confirmed > 0;
    });
  }

  /** The report of each place, in the order of the places. */
  reports(): PlaceReport[] {
    return this.#places.map((place, index) => {
      const series: Partial<Record<ProbeKind, Series>> = {};
      const regions = new Map<string, number>();
      for (const kind of PROBE_KINDS) {
        const counters = this.#counters.get(`${index} ${kind}`);
        if (!counters) continue;
        series[kind] = seriesOf(counters);
        if (kind !== "direct") for (const [region, count] of counters.regions) increment(regions, region, count);
      }
      const region = ranked(regions)[0]?.[0];
      return { ...place, region, series };
    });
  }

  #countersOf(place: number, kind: ProbeKind): LatencyCounters {
    const key = `${place} ${kind}`;
    return this.#counters.getOrInsertComputed(key, () => ({
      errors: 0,
      times: [],
      lastByte: [],
      handshakes: [],
      timings: new Map(),
      errorKinds: new Map(),
      outcomes: new Map(),
      regions: new Map(),
      statuses: new Map(),
    }));
  }
}

function countResponse(counters: LatencyCounters, { outcome, status, region }: Observation): void {
  increment(counters.outcomes, outcomeName(outcome));
  if (outcome.kind === "hit" && outcome.tier !== "shield") {
    counters.hitsFrom ??= { edge: 0, confirmed: 0, region: 0 };
    counters.hitsFrom[outcome.tier === "edge" ? "edge" : outcome.confirmed ? "confirmed" : "region"]++;
  }
  increment(counters.statuses, String(status));
  if (region !== undefined) increment(counters.regions, region);
}

function seriesOf({ times, lastByte, handshakes, files, ...counters }: LatencyCounters): Series {
  const medians = [...(files ?? [])].map(([path, ofFile]) => ({ path, p50: medianOf(ofFile) }));
  const [slowestFile] = medians.sort((a, b) => b.p50 - a.p50);
  return {
    count: times.length,
    errors: counters.errors,
    errorKinds: Object.fromEntries(ranked(counters.errorKinds).slice(0, 5)),
    ...(times.length === 0 ? {} : { [files ? "pageView" : "timeToFirstByte"]: distribution(times) }),
    ...(slowestFile && { slowestFile }),
    ...(lastByte.length === 0 ? {} : { timeToLastByteP50: medianOf(lastByte) }),
    ...(handshakes.length > 0 && { handshakesP50: medianOf(handshakes) }),
    times,
    outcomes: Object.fromEntries(ranked(counters.outcomes)),
    ...(counters.hitsFrom && { hitsFrom: { ...counters.hitsFrom } }),
    regions: Object.fromEntries(ranked(counters.regions)),
    statuses: Object.fromEntries(ranked(counters.statuses)),
    serverTimingP50: {
      ...(counters.timings.has("edge") && { shard: millis(0) }),
      ...Object.fromEntries([...counters.timings].map(([tier, values]) => [tier, medianOf(values)])),
    },
  };
}

function distribution(times: readonly Millis[]): LatencyDistribution {
  const sorted = [...times].sort((a, b) => a - b);
  const percentile = (percentage: number): Millis => millis(quantile(sorted, percentage / 100));
  const sum = sorted.reduce((total, time) => total + time, 0);
  return {
    p50: percentile(50),
    p90: percentile(90),
    p99: percentile(99),
    min: percentile(0),
    max: percentile(100),
    mean: rounded(millis(sum / sorted.length)),
  };
}

const medianOf = (values: readonly Millis[]): Millis => distribution(values).p50;

/** Rounds to whole microseconds: further digits are noise. */
const rounded = (value: Millis): Millis => millis(Math.round(value * 1000) / 1000);

/** A response from the shield's cache is a miss, as on every screen: the visitor's region did not have it. */
function outcomeName(outcome: CacheOutcome): string {
  if (outcome.kind !== "hit") return outcome.kind;
  if (outcome.tier === "shield") return "shield";
  return outcome.stale ? "stale hit" : "hit";
}

function increment(counts: Map<string, number>, name: string, by = 1): void {
  counts.set(name, (counts.get(name) ?? 0) + by);
}

const ranked = (counts: ReadonlyMap<string, number>): [string, number][] =>
  [...counts].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1));
