// Shows each shard's share of its region's keys, and its caches' usage and evictions. A region may have hundreds of
// shards, so it appears as a bar that expands to a table.

import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { keyShares } from "../../../../config/runtime/ring-shares.ts";
import { formatPlural } from "../../../../config/runtime/text/wording.ts";
import { fillOf } from "../../../api/observe/cache-sizes.ts";
import type { RegionCaches, ShardCache } from "../../../api/observe/caches-schema.ts";
import { formatBytes, formatCount, formatRatio, UNKNOWN } from "../../format.ts";
import { type Region, reportOf } from "../../model.ts";
import type { PageState } from "../../state.ts";
import { type PageColumn, panel, table } from "../table.browser.tsx";
import { fillCell } from "./caches.browser.tsx";

interface ShardRow {
  readonly shard: number;
  readonly share: number;
  readonly report: RegionCaches["shards"][number] | undefined;
}

const NOTE =
  "Consistent hashing gives each shard a share of its region's keys. Shards may share one memory, whose fill is under Caches.";
/** The smallest share of keys whose part of the bar has room for a label. */
const MIN_LABELLED_SHARE = 0.07;

export const shardsPanel = (state: PageState): JSX.Element => <ShardsPanel key="shards" state={state} />;

function ShardsPanel({ state: { regions, sample } }: { readonly state: PageState }): JSX.Element {
  // The region whose table starts expanded: the first with figures. It is chosen once, so that no refresh collapses it.
  const opened = useRef<string | undefined>(undefined);
  const known = regions?.filter(({ ring }) => ring);
  opened.current ??= (known?.find(({ id }) => reportOf(sample, id)?.caches?.shards.length) ?? known?.[0])?.id;
  const list = regions?.map((region) =>
    shardsOf(region, reportOf(sample, region.id)?.caches, region.id === opened.current),
  );
  return panel("shards", "Shards", list ?? <p class="empty">Loading.</p>, NOTE);
}

function shardsOf({ id, ring }: Region, caches: RegionCaches | undefined, isOpen: boolean): JSX.Element {
  // Only a region's hub knows its shards' weights, so an unreachable region has no rows.
  const rows = (ring ? keyShares(id, ring.weights) : []).map(
    (share, shard): ShardRow => ({ shard, share, report: caches?.shards.find((one) => one.shard === shard) }),
  );
  const list = table<ShardRow>({
    label: `Shards of ${id}`,
    rows,
    keyOf: ({ shard }) => String(shard),
    empty: "The region has not reported its shards.",
    columns: [
      { name: "Shard", cell: ({ shard }) => `${id} ${shard}` },
      { name: "Share of keys", kind: "number", cell: ({ share }) => formatRatio(share) },
      ...MEMORY_COLUMNS,
      ...(rows.some(({ report }) => report?.disk) ? DISK_COLUMNS : []),
    ],
  });
  return (
    <details key={id} open={isOpen}>
      <summary>
        <b>{id}</b>
        <span class="count">{ring ? formatPlural(rows.length, "shard") : "unknown"}</span>
        <span class="key-shares" aria-hidden="true">
          {rows
            .filter(({ share }) => share > 0)
            .map(({ shard, share }) => (
              <span key={shard} style={{ width: `${share * 100}%` }}>
                {share >= MIN_LABELLED_SHARE && <span>{formatRatio(share)}</span>}
              </span>
            ))}
        </span>
      </summary>
      {list}
    </details>
  );
}

/** A shard's own responses in memory. The memory's fill and capacity are left out, because shards may share them. */
const MEMORY_COLUMNS: readonly PageColumn<ShardRow>[] = [
  {
    name: "In memory",
    cell: ({ report }) =>
      report ? `${formatPlural(report.entries, "response")}, ${formatBytes(report.entryBytes)}` : UNKNOWN,
  },
  { name: "Memory evictions", cell: ({ report }) => (report ? evictionsText(report.memory) : UNKNOWN) },
];

const DISK_COLUMNS: readonly PageColumn<ShardRow>[] = [
  { name: "Disk", cell: ({ report }) => fillCell({ fill: report?.disk && fillOf(report.disk) }) },
  { name: "Disk evictions", cell: ({ report }) => (report?.disk ? evictionsText(report.disk) : UNKNOWN) },
];

function evictionsText({ recent: { evictedFresh, evictedExpired, refused } }: ShardCache): string {
  const counts = Object.entries({ fresh: evictedFresh, expired: evictedExpired, refused }).filter(([, n]) => n > 0);
  return counts.map(([kind, count]) => `${formatCount(count)} ${kind}`).join(", ") || "0";
}
