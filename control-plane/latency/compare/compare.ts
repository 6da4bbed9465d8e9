// Compares two latency runs, series by series, and gives a confidence interval (a range) for each change. All ranges
// hold together with a probability of at least 95 % (Bonferroni's correction), so a long table does not show a false
// change by chance.
//
// **Decided: parts of a run are compared, not single times.** A busy moment of a machine or network slows many
// consecutive responses. Tests and bootstraps that treat these as independent mistake it for a change. So a run is
// divided into at least twelve consecutive parts, and each part's percentile is one value. A busy moment affects only
// one or two of them.

import { PROBE_KINDS, type ProbeKind } from "../plan.ts";
import { minIncrease, quantile, type TimePair } from "./quantiles.ts";

interface ComparableSeries {
  readonly times: readonly number[];
  /** Percentiles, used if a saved run lacks `times`. Its changes then have no confidence interval. */
  readonly timeToFirstByte?: { readonly p50: number; readonly p90: number; readonly p99: number } | undefined;
}

/** The part of a latency report needed to compare two runs. */
export interface ComparableRun {
  readonly places: readonly {
    readonly name: string;
    readonly series: Readonly<Partial<Record<ProbeKind, ComparableSeries>>>;
  }[];
}

/** How one percentile of one series changed. Times are milliseconds. */
export interface QuantileChange extends TimePair {
  readonly place: string;
  readonly kind: ProbeKind;
  /** 50, 90 or 99. */
  readonly percentile: number;
  /** The lower end of the change's confidence interval; `most` is the upper. Null if there are too few times. */
  readonly least: TimePair | null;
  readonly most: TimePair | null;
  /** `unclear` means that the difference may be chance. */
  readonly verdict: "slower" | "faster" | "unclear";
}

export interface RunComparison {
  readonly changes: readonly QuantileChange[];
  /** Series that have times in the earlier run only. */
  readonly lost: readonly { readonly place: string; readonly kind: ProbeKind }[];
}

/** The greatest probability that any confidence interval of a comparison misses the true change. */
const ERROR = 0.05;

/**
 * How many consecutive parts a run is divided into. Fewer would detect only large changes. With more, a brief load
 * spike would affect several parts.
 */
const PARTS = 12;

/** Splits `times` into parts of `size`, and returns each part's quantile at `share`, sorted. */
function partsOf(times: readonly number[], size: number, share: number): number[] {
  const parts = Array.from({ length: Math.floor(times.length / size) }, (_, part) =>
    quantile(sorted(times.slice(part * size, (part + 1) * size)), share),
  );
  return sorted(parts);
}

/** Compares the series that both runs have. */
export function compareRuns(
  before: ComparableRun,
  after: ComparableRun,
  percentiles: readonly number[],
): RunComparison {
  const pairs = before.places.flatMap(({ name, series }) =>
    PROBE_KINDS.flatMap((kind) => {
      const earlier = series[kind]?.times ?? [];
      const later = after.places.find((place) => place.name === name)?.series[kind]?.times ?? [];
      const summary: Readonly<Record<string, number>> | undefined = series[kind]?.timeToFirstByte;
      return earlier.length === 0 && summary === undefined ? [] : [{ place: name, kind, earlier, summary, later }];
    }),
  );
  const common = pairs.filter(({ later }) => later.length > 0);
  // Divide the error probability among all confidence intervals, each of which has two ends.
  const error = ERROR / (2 * common.length * percentiles.length);
  return {
    changes: common.flatMap(({ place, kind, earlier, summary, later }) =>
      percentiles.map((percentile): QuantileChange => {
        const share = percentile / 100;
        // Both runs use parts of the same size, since the percentile of a small part depends on its size.
        const size = Math.max(1, Math.floor(Math.min(earlier.length, later.length) / PARTS));
        const was = partsOf(earlier, size, share);
        const is = partsOf(later, size, share);
        const least = minIncrease(was, is, error) ?? null;
        const decrease = minIncrease(is, was, error);
        const most = decrease === undefined ? null : { before: decrease.after, after: decrease.before };
        return {
          place,
          kind,
          percentile,
          before: earlier.length > 0 ? quantile(sorted(earlier), share) : (summary?.[`p${percentile}`] ?? Number.NaN),
          after: quantile(sorted(later), share),
          least,
          most,
          verdict:
            least && least.after > least.before ? "slower" : most && most.after < most.before ? "faster" : "unclear",
        };
      }),
    ),
    lost: pairs.filter(({ later }) => later.length === 0).map(({ place, kind }) => ({ place, kind })),
  };
}

const sorted = (times: readonly number[]): number[] => [...times].sort((a, b) => a - b);
