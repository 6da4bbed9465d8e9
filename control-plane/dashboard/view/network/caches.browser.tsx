// How full each region's caches are, what they have evicted or refused, and which setting would help.
// Caches that have room and evict nothing are listed only on request.

import type { JSX } from "preact";
import {
  type CacheRow,
  cacheAdvice,
  cacheRowsOf,
  costsFetches,
  notableCaches,
} from "../../../api/observe/cache-sizes.ts";
import type { PageControls } from "../../controls.ts";
import { formatBytes, formatRatio, UNKNOWN } from "../../format.ts";
import { reportOf } from "../../model.ts";
import type { PageState } from "../../state.ts";
import { prose } from "../prose.browser.tsx";
import { countCell, panel, table, withDot } from "../table.browser.tsx";

const NAMES = { memory: "memory", disk: "disk", edge: "edges" } as const;
const NOTE =
  "The fill is that of the region's fullest memory or disk. The counts cover the last 10 to 15 minutes. A purge is no eviction.";

export function cachesPanel({ regions, sample, choices }: PageState, { choose }: PageControls): JSX.Element {
  const all = sample && regions?.flatMap(({ id, shards }) => cacheRowsOf(id, reportOf(sample, id)?.caches, shards));
  const notable = notableCaches(all ?? []);
  const showsAll = choices.caches === "all";
  const rows = all && (showsAll ? all : notable.rows);
  const list = table<CacheRow>({
    label: "Caches",
    rows,
    keyOf: ({ region, cache }) => `${region} ${cache}`,
    classOf: (row) => classOf(row, all ?? []),
    empty: notable.rest ?? "No shard has reported its caches yet.",
    columns: [
      { name: "Cache", cell: ({ region, cache }) => `${region} ${NAMES[cache]}` },
      { name: "Verdict", cell: ({ verdict }) => withDot(verdict) },
      { name: "Fill", cell: fillCell },
      { name: "Evicted fresh", kind: "number", cell: ({ evictedFresh }) => countCell(evictedFresh) },
      { name: "Evicted expired", kind: "number", cell: ({ evictedExpired }) => countCell(evictedExpired) },
      { name: "Refused", kind: "number", cell: ({ refused }) => countCell(refused) },
    ],
  });
  const advice = cacheAdvice(all ?? []).map(({ text }) => (
    <p key={text} class="cache-advice">
      {prose(text)}
    </p>
  ));
  const hasTable = rows !== undefined && rows.length > 0;
  const rest = hasTable && !showsAll && notable.rest !== undefined && (
    <p key="rest" class="note">
      {notable.rest}
    </p>
  );
  const toggle = notable.rest !== undefined && (
    <button key="more" type="button" class="quiet" onClick={() => choose({ caches: showsAll ? "notable" : "all" })}>
      {showsAll ? "Show fewer" : `Show all ${all?.length}`}
    </button>
  );
  return panel("caches", "Caches", [toggle, ...advice, list, rest], hasTable ? NOTE : undefined);
}

/**
 * A row's CSS classes. A cache that is too small is always highlighted, but as a warning only if that causes extra
 * fetches.
 */
function classOf(row: CacheRow, all: readonly CacheRow[]): string {
  if (row.verdict === "too small") return costsFetches(row, all) ? "too-small warn" : "too-small";
  return row.verdict === "large enough" ? "good" : "";
}

/** A table cell that shows how full a cache is, as a bar and as text. */
export function fillCell({ fill }: Pick<CacheRow, "fill">): JSX.Element | string {
  if (fill === undefined) return UNKNOWN;
  return (
    <>
      <progress value={fill.ratio} aria-hidden="true" />
      {`${formatRatio(fill.ratio)} of ${formatBytes(fill.capacityBytes)}`}
    </>
  );
}
