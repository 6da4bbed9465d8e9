// A region's last day, in quarters of an hour: the figures of each minute, and the counts of paths. The present quarter
// is a part of the ledger, and so costs no write of its own. A finished one gets a row: 96 written and 96 deleted a day.
// Nothing here has a query or anything of a visitor (edge/observe/path-sums.ts).

import type { MeterSample } from "../../config/runtime/metrics/tally.ts";
import { addTop, mostFrequent, PATH_LISTS, type Tops } from "../../config/runtime/metrics/tops.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { type SampleCounts, sumSamples } from "./summary.ts";

export const MINUTE_MILLIS = 60_000;
export const QUARTER_MILLIS = 15 * MINUTE_MILLIS;
const HOUR_MILLIS = 4 * QUARTER_MILLIS;
/** How far the history reaches back. */
export const HISTORY_HOURS = 24;
/** Names of each list in an answer. The others have been requested least, and were neither slow nor failing. */
export const HISTORY_NAMES = { paths: 300, failures: 50 } as const;

const LISTS = ["paths", "failures"] as const;

/** What was counted in some time. */
export interface Traffic {
  /** Only spans with a push, oldest first. */
  readonly samples: readonly MeterSample[];
  readonly tops: Pick<Tops, (typeof LISTS)[number]>;
}

/** The traffic from `at` on, with a sample for each minute. */
export interface Quarter extends Traffic {
  readonly at: EpochMillis;
}

/** The beginning of the quarter in which the last `hours` began. */
export const startOfHistory = (now: EpochMillis, hours: number): EpochMillis =>
  epochMillis(Math.floor((now - hours * HOUR_MILLIS) / QUARTER_MILLIS) * QUARTER_MILLIS);

/** Whether a quarter has ended. If the clock was set back, it has not. */
export const isOver = ({ at }: Quarter, now: EpochMillis): boolean => now >= at + QUARTER_MILLIS;

/** The present quarter after a push. It changes the lists of `last`, unless that has ended. */
export function extendQuarter(
  last: Quarter | undefined,
  { counts, tops = {} }: { readonly counts: SampleCounts; readonly tops?: Tops | undefined },
  now: EpochMillis,
): Quarter {
  const quarter =
    last === undefined || isOver(last, now) ? { at: startOfHistory(now, 0), samples: [], tops: {} } : last;
  addLists(quarter.tops, tops, PATH_LISTS);
  const added = { ...counts, at: epochMillis(Math.max(now, quarter.at)) };
  return { ...quarter, samples: sumSamples([...quarter.samples, added], MINUTE_MILLIS) };
}

/** The sum of quarters or of regions. Only the last hour keeps its minutes. */
export function sumTraffic(parts: readonly Traffic[], now: EpochMillis): Traffic {
  const all: Tops = {};
  for (const { tops } of parts) addLists(all, tops);
  const samples = parts.flatMap((part) => part.samples);
  const isRecent = ({ at }: MeterSample): boolean => at >= startOfHistory(now, 1);
  const earlier = samples.filter((sample) => !isRecent(sample));
  const latestFailures = Object.entries(all.failures ?? {}).sort(
    ([, a], [, b]) => (b.latest?.at ?? 0) - (a.latest?.at ?? 0),
  );
  return {
    samples: [...sumSamples(earlier, QUARTER_MILLIS), ...sumSamples(samples.filter(isRecent), MINUTE_MILLIS)],
    tops: {
      paths: Object.fromEntries(mostFrequent(all.paths ?? {}).slice(0, HISTORY_NAMES.paths)),
      failures: Object.fromEntries(latestFailures.slice(0, HISTORY_NAMES.failures)),
    },
  };
}

function addLists(tops: Tops, more: Tops, most?: typeof PATH_LISTS): void {
  for (const list of LISTS) {
    const limit = most?.[list] ?? Number.POSITIVE_INFINITY;
    for (const [name, counts] of Object.entries(more[list] ?? {})) addTop(tops, list, name, counts, limit);
  }
}
