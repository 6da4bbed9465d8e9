// Decides which slowdown fails a build in continuous integration. A change exceeds a limit only if its whole confidence
// interval does, so chance alone does not fail a build.

import type { ProbeKind } from "../plan.ts";
import type { QuantileChange, RunComparison } from "./compare.ts";

/** A limit on slowdowns. For example, `warm:p90+10%` lets the p90 of warm responses grow by a tenth. */
export interface SlowdownLimit {
  readonly text: string;
  readonly kinds: readonly ProbeKind[];
  readonly percentile: number;
  /** The longest time allowed now, given the earlier run's time. Both are milliseconds. */
  readonly allowed: (before: number) => number;
}

/**
 * Reads `[KIND:]pNN+N%` or `[KIND:]pNN+Nms`; undefined if it is neither. Without a kind it applies to
 * `usualKinds`.
 */
export function parseSlowdownLimit(
  text: string,
  usualKinds: readonly ProbeKind[] = ["cold", "warm"],
): SlowdownLimit | undefined {
  const match = /^(?:(cold|warm|first|direct):)?p(50|90|99)>?\+(\d{1,4}(?:\.\d{1,3})?)(%|ms)$/.exec(
    text.replaceAll(" ", ""),
  );
  if (!match) return undefined;
  const [, kind, percentile, amount, unit] = match;
  const by = Number(amount);
  return {
    text,
    // By default, a limit ignores `direct` probes, which do not measure the CDN, and `first` probes, which are too few
    // for a high percentile.
    kinds: kind === undefined ? usualKinds : [kind as ProbeKind],
    percentile: Number(percentile),
    allowed: unit === "%" ? (before) => before * (1 + by / 100) : (before) => before + by,
  };
}

/** The changes whose kind and percentile a limit covers. */
const concernedBy = ({ changes }: RunComparison, { kinds, percentile }: SlowdownLimit): QuantileChange[] =>
  changes.filter((change) => kinds.includes(change.kind) && percentile === change.percentile);

/** The slowdowns whose whole confidence interval exceeds `limit`. */
export const exceeding = (comparison: RunComparison, limit: SlowdownLimit): QuantileChange[] =>
  concernedBy(comparison, limit).filter(({ least }) => least !== null && least.after > limit.allowed(least.before));

/**
 * Whether every series that a limit covers could be compared with the earlier run. False if this run has other places
 * or too few responses. Without this check, a build could pass because nothing was compared.
 */
export function isChecked(comparison: RunComparison, limit: SlowdownLimit): boolean {
  const concerned = concernedBy(comparison, limit);
  const isLost = comparison.lost.some(({ kind }) => limit.kinds.includes(kind));
  return concerned.length > 0 && concerned.every(({ least }) => least !== null) && !isLost;
}

/**
 * Above this share of processor use, processes wait for a processor so often that times say more about the machine than
 * about the CDN.
 */
const SATURATED = 0.9;
/** If processor use rose by more than this share between two runs, that alone can explain a slowdown. */
const BUSIER = 0.2;

/**
 * Whether the measuring machine could have caused a slowdown: it was saturated, or much busier than in the earlier run.
 * A local run alone uses about a third of two cores.
 */
export const isMachineToBlame = (
  before: { readonly machineBusy: number },
  after: { readonly machineBusy: number },
): boolean => after.machineBusy > SATURATED || after.machineBusy - before.machineBusy > BUSIER;
