// How full each region's caches are, what they have evicted or refused, and which setting would help.

import type { JSX } from "preact";
import { type CacheRow, cacheAdvice, cacheRowsOf, costsFetches } from "../../../api/observe/cache-sizes.ts";
import { formatBytes, formatCount, formatRatio, UNKNOWN } from "../../format.ts";
import { reportOf } from "../../model.ts";
import type { PageState } from "../../state.ts";
import { prose } from "../prose.browser.tsx";
import { panel, table, withDot } from "../table.browser.tsx";

const NAMES = { memory: "memory", disk: "disk", edge: "edges" } as const;
const NOTE = "The fill is that of the fullest shard. The counts cover the last 15 minutes. A purge is no eviction.";

/** The panel. */
export function cachesPanel({ regions, sample }: PageState): JSX.Element {
  const rows = sample && regions?.flatMap(({ id, shards }) => cacheRowsOf(id, reportOf(sample, id)?.caches, shards));
  const list = table<CacheRow>({
    label: "Caches",
    rows,
    keyOf: ({ region, cache }) => `${region} ${cache}`,
    classOf: (row) => (costsFetches(row, rows ?? []) ? "warn" : row.verdict === "large enough" ? "good" : ""),
    empty: "No shard has reported its caches yet.",
    columns: [
      { name: "Cache", cell: ({ region, cache }) => `${region} ${NAMES[cache]}` },
      { name: "Verdict", cell: ({ verdict }) => withDot(verdict) },
      { name: "Fill", cell: fillCell },
      { name: "Evicted fresh", kind: "number", cell: ({ evictedFresh }) => formatCount(evictedFresh) },
      { name: "Evicted expired", kind: "number", cell: ({ evictedExpired }) => formatCount(evictedExpired) },
      { name: "Refused", kind: "number", cell: ({ refused }) => formatCount(refused) },
    ],
  });
  const advice = cacheAdvice(rows ?? []).map(({ text }) => (
    <p key={text} class="cache-advice">
      {prose(text)}
    </p>
  ));
  return panel("caches", "Caches", [...advice, list], NOTE);
}

/** A bar, and the fill in words. */
export function fillCell({ fill }: Pick<CacheRow, "fill">): JSX.Element | string {
  if (fill === undefined) return UNKNOWN;
  return (
    <>
      <progress value={fill.ratio} aria-hidden="true" />
      {`${formatRatio(fill.ratio)} of ${formatBytes(fill.capacityBytes)}`}
    </>
  );
}
