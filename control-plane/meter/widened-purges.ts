// Finds out whether purges invalidate more than they name, because shards have run out of room for their scopes
// (control-plane/purge/README.md). Each meter keeps the instant at which a shard last reported that. All regions get the
// same purges, so the latest instant stands for all of them.
// Purges that arrive slowly are widened without a report. That removes only responses that were unused for hours.

import { type Measurements, type MeterTotals, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

/**
 * How long the warning about widened purges lasts. A site that slightly overfills its purge sets folds them about every
 * 15 minutes, and the warning must not flicker.
 */
const RECENT_MILLIS = 30 * 60_000;

export const reportsWidening = ({ counters }: Pick<Measurements, "counters">): boolean =>
  Object.entries(counters).some(
    ([key, added]) => added > 0 && parseSeriesKey(key)?.name === "meridian_purge_folds_total",
  );

/** When any region last widened purges; undefined if none has in the last half hour. */
export function lastWidenedAt(regions: readonly MeterTotals[], now: EpochMillis): EpochMillis | undefined {
  const latest = Math.max(...regions.flatMap(({ widenedAt }) => widenedAt ?? []));
  return now - latest < RECENT_MILLIS ? epochMillis(latest) : undefined;
}
