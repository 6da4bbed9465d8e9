// The history of measurements: each run's percentiles, and how the latest run compares with the earlier ones. Runs that
// are an hour apart differ more than the variation within one run suggests. So the latest run is judged against the
// spread of the earlier runs.

import * as z from "zod";
import { parseJson } from "../../../config/runtime/parse-json.ts";
import { readShape } from "../../../config/runtime/text/read-shape.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { quantile } from "../compare/quantiles.ts";
import { PROBE_KINDS, type ProbeKind } from "../plan.ts";
import { type LatencyReport, timesOf } from "../report.ts";

const times = z.object({ p50: z.number(), p90: z.number(), p99: z.number(), errors: z.number() });
const pastRun = z.object({
  v: z.literal(1),
  startedAt: z.number().transform(epochMillis),
  url: z.string(),
  /** Requests a second, if they were sent at a fixed rate. The times then include waiting for a connection. */
  perSecond: z.number().optional(),
  /** Set if the times are those of whole page views. */
  page: z.literal(true).optional(),
  /** Whether a local run emulated the places. Releases up to 0.20.0 do not record that. */
  emulated: z.boolean().optional(),
  places: z.array(
    z.object({
      name: z.string(),
      series: z.object({ cold: times, warm: times, first: times, direct: times }).partial(),
    }),
  ),
});

/** One run in the history. Times are milliseconds. */
export type PastRun = z.output<typeof pastRun>;

/** A report's line in the history, without the line's end. Series without a successful response are left out. */
export function historyLine({ v, startedAt, url, perSecond, page, clients, places }: LatencyReport): string {
  const run: PastRun = {
    v,
    startedAt,
    url,
    perSecond,
    page: page && true,
    emulated: clients === "placed",
    places: places.map(({ name, series }) => ({
      name,
      series: Object.fromEntries(
        Object.entries(series).flatMap(([kind, one]) => {
          const found = timesOf(one);
          return found ? [[kind, { p50: found.p50, p90: found.p90, p99: found.p99, errors: one.errors }]] : [];
        }),
      ),
    })),
  };
  return JSON.stringify(run);
}

/** Parses the history. `skipped` has the numbers of invalid lines, for instance after a full disk. */
export function readHistory(text: string): { readonly runs: readonly PastRun[]; readonly skipped: readonly number[] } {
  const runs: PastRun[] = [];
  const skipped: number[] = [];
  for (const [index, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const read = readShape(pastRun, parseJson(line));
    if (read.success) runs.push(read.data);
    else skipped.push(index + 1);
  }
  return { runs, skipped };
}

/** Whether a run's distances were emulated. For a run that did not record this, a loopback URL means yes. */
export const isEmulated = ({ emulated, url }: PastRun): boolean =>
  emulated ?? /^https?:\/\/(127\.0\.0\.1|localhost)[:/]/.test(url);

/** How one series of one URL developed. */
export interface LatencyTrend {
  readonly url: string;
  readonly perSecond?: number;
  readonly page?: true;
  readonly place: string;
  readonly kind: ProbeKind;
  /** The p50 of each run in milliseconds, oldest first. */
  readonly p50: readonly number[];
  readonly latestP90: number;
  /** The median of the earlier runs' p50; absent for a single run. */
  readonly usualP50?: number;
  /**
   * `slower` or `faster` if the latest p50 is beyond those of all earlier runs. By chance, each happens in at most one
   * run of twenty, however much runs vary. `too-few` if there are fewer than nineteen earlier runs.
   */
  readonly latest: "usual" | "slower" | "faster" | "too-few";
}

/** How many earlier runs are needed to judge the latest. It is then the slowest by chance only once in twenty. */
const EARLIER_RUNS = 19;

/** For each URL, the trend of every series in its latest run, over at most `max` runs. */
export function trendsOf(runs: readonly PastRun[], max: number): LatencyTrend[] {
  const groups = Map.groupBy(runs, ({ url, perSecond, page }) => `${url} ${perSecond} ${page}`);
  return [...groups.values()].flatMap((group) => {
    const last = group.at(-1) as PastRun;
    return last.places.flatMap(({ name, series }) =>
      PROBE_KINDS.flatMap((kind): LatencyTrend | [] => {
        const latest = series[kind];
        if (latest === undefined) return [];
        const p50 = group
          .flatMap(({ places }) => places.find((place) => place.name === name)?.series[kind]?.p50 ?? [])
          .slice(-max);
        const earlier = p50.slice(0, -1).sort((a, b) => a - b);
        return {
          url: last.url,
          perSecond: last.perSecond,
          page: last.page,
          place: name,
          kind,
          p50,
          latestP90: latest.p90,
          ...(earlier.length === 0 ? {} : { usualP50: quantile(earlier, 0.5) }),
          latest: classify(latest.p50, earlier),
        };
      }),
    );
  });
}

/** Compares the latest p50 with those of earlier runs, which must be sorted. */
function classify(latest: number, earlier: readonly number[]): LatencyTrend["latest"] {
  if (earlier.length < EARLIER_RUNS) return "too-few";
  if (latest > (earlier.at(-1) as number)) return "slower";
  return latest < (earlier[0] as number) ? "faster" : "usual";
}
