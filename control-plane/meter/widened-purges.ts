// Finds out whether purges invalidate more than they name, because shards have run out of room for their scopes
// (control-plane/purge/README.md). Each meter keeps the instant at which a shard last reported that. All regions get the
// same purges, so the latest instant stands for all of them.

import { type Measurements, type MeterTotals, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

/** A site just beyond the capacity folds about every quarter of an hour, and its warning must not come and go. */
const RECENT_MILLIS = 30 * 60_000;

/** Whether a push reports that purges were widened. */
export const reportsWidening = ({ counters }: Pick<Measurements, "counters">): boolean =>
  Object.entries(counters).some(
    ([key, added]) => added > 0 && parseSeriesKey(key)?.name === "meridian_purge_folds_total",
  );

/** When any region last widened purges; undefined if none has in the last half hour. */
export function lastWidenedAt(regions: readonly MeterTotals[], now: EpochMillis): EpochMillis | undefined {
  const latest = Math.max(...regions.flatMap(({ widenedAt }) => widenedAt ?? []));
  return now - latest < RECENT_MILLIS ? epochMillis(latest) : undefined;
}
