// Which slowdown fails a build in continuous integration. A change exceeds a limit only if the least
// possible one does, so chance alone does not fail a build.

import type { ProbeKind } from "../plan.ts";
import type { QuantileChange, RunComparison } from "./compare.ts";

/** `warm:p90+10%`: warm responses' p90 may grow by a tenth. */
export interface SlowdownLimit {
  readonly text: string;
  readonly kinds: readonly ProbeKind[];
  readonly percentile: number;
  /** The greatest allowed value for an earlier one, both in milliseconds. */
  readonly allowed: (before: number) => number;
}

/**
 * Reads `[KIND:]pNN+N%` or `[KIND:]pNN+Nms`; undefined if it is neither. Without a kind it applies to cold and warm
 * responses.
 */
export function parseSlowdownLimit(text: string): SlowdownLimit | undefined {
  const match = /^(?:(cold|warm|first|direct):)?p(50|90|99)>?\+(\d{1,4}(?:\.\d{1,3})?)(%|ms)$/.exec(
    text.replaceAll(" ", ""),
  );
  if (!match) return undefined;
  const [, kind, percentile, amount, unit] = match;
  const by = Number(amount);
  return {
    text,
    // The origin by itself is no part of the CDN: its changes are shown, but fail a build only on request.
    // The same holds for first requests, which are too few for a high percentile.
    kinds: kind === undefined ? ["cold", "warm"] : [kind as ProbeKind],
    percentile: Number(percentile),
    allowed: unit === "%" ? (before) => before * (1 + by / 100) : (before) => before + by,
  };
}

/** The changes that a limit is for. */
const concernedBy = ({ changes }: RunComparison, { kinds, percentile }: SlowdownLimit): QuantileChange[] =>
  changes.filter((change) => kinds.includes(change.kind) && percentile === change.percentile);

/** The changes that certainly exceed a limit. */
export const exceeding = (comparison: RunComparison, limit: SlowdownLimit): QuantileChange[] =>
  concernedBy(comparison, limit).filter(({ least }) => least !== null && least.after > limit.allowed(least.before));

/**
 * Whether a limit was checked in every series of the earlier run that it is for. It was not if this run has other
 * places, no responses or too few. Without this, a build would pass because nothing was compared.
 */
export function isChecked(comparison: RunComparison, limit: SlowdownLimit): boolean {
  const concerned = concernedBy(comparison, limit);
  const isLost = comparison.lost.some(({ kind }) => limit.kinds.includes(kind));
  return concerned.length > 0 && concerned.every(({ least }) => least !== null) && !isLost;
}

/**
 * Above this share of use, processes wait for a processor so often that times say more about the machine than about the
 * CDN.
 */
const SATURATED = 0.9;
/** A machine that is busier by more than this share of its processors is slower by itself. */
const BUSIER = 0.2;

/**
 * Whether the measuring machine had so much to do that a slowdown may be its own. A local run by itself uses about a
 * third of two cores.
 */
export const isMachineToBlame = (
  before: { readonly machineBusy: number },
  after: { readonly machineBusy: number },
): boolean => after.machineBusy > SATURATED || after.machineBusy - before.machineBusy > BUSIER;
