// The part of `status` that shows how full the caches are, what they evict, and which setting would help.

import { bytes } from "../../../config/runtime/units.ts";
import { type CacheRow, cacheAdvice, costsFetches } from "../../api/observe/cache-sizes.ts";
import type { Terminal } from "../terminal.node.ts";
import { formatBytes, formatCount, formatShare } from "./measures.ts";
import { drawTable, optional, right } from "./table.node.ts";

/** The table and its advice; no lines without rows. Edges have no fill, so they are listed only if they evict. */
export function cacheLines(all: readonly CacheRow[], terminal: Terminal): readonly string[] {
  const rows = all.filter(({ cache, verdict }) => cache !== "edge" || verdict !== "large enough");
  if (rows.length === 0) return [];
  const { yellow } = terminal.colours;
  const table = drawTable(
    [
      "CACHE",
      right("FILL"),
      optional(right("CAPACITY")),
      right("FRESH"),
      right("EXPIRED"),
      right("REFUSED"),
      "VERDICT",
    ],
    rows.map((row) => [
      `${row.region} ${row.cache}`,
      row.fill ? formatShare(row.fill.ratio) : "-",
      row.fill ? formatBytes(bytes(row.fill.capacityBytes)) : "-",
      ...[row.evictedFresh, row.evictedExpired, row.refused].map((count) => formatCount(count)),
      costsFetches(row, rows) ? yellow(row.verdict) : row.verdict,
    ]),
    terminal,
  );
  const advice = cacheAdvice(rows).map(({ text, isWarning }) => (isWarning ? yellow(text) : text));
  return ["", "The fullest shard of each region, and evictions in the last 15 minutes:", table, ...advice];
}
