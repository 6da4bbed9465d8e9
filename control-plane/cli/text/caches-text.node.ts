// The part of `status` that shows how full the caches are, what they evict, and which setting would help.

import { bytes } from "../../../config/runtime/units.ts";
import { type CacheRow, cacheAdvice, costsFetches, notableCaches } from "../../api/observe/cache-sizes.ts";
import type { Terminal } from "../terminal.node.ts";
import { formatBytes, formatCount, formatShare } from "./measures.ts";
import { drawTable, optional, right } from "./table.node.ts";

export type ListedCaches = "notable" | "all";

/** Formats how full a cache is, in per cent. As in the dashboard, it never rounds to 0 or 100. */
export const formatFill = (ratio: number): string =>
  formatShare(ratio > 0 && ratio < 1 ? Math.min(0.999, Math.max(0.001, ratio)) : ratio);

/** The table of caches, a summary of the unlisted ones, and advice. Empty until a cache has reported anything. */
export function cacheLines(all: readonly CacheRow[], listed: ListedCaches, terminal: Terminal): readonly string[] {
  if (all.every(({ fill, verdict }) => fill === undefined && verdict === "large enough")) return [];
  const { rows, rest } = listed === "all" ? { rows: all, rest: undefined } : notableCaches(all);
  const restLines = rest === undefined ? [] : [`${rest} To list all: npx meridian status --verbose`];
  if (rows.length === 0) return ["", ...restLines];
  const { bold, yellow } = terminal.colours;
  const verdictText = (row: CacheRow): string => {
    if (row.verdict !== "too small") return row.verdict;
    return bold(costsFetches(row, all) ? yellow(row.verdict) : row.verdict);
  };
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
      row.fill ? formatFill(row.fill.ratio) : "-",
      row.fill ? formatBytes(bytes(row.fill.capacityBytes)) : "-",
      ...[row.evictedFresh, row.evictedExpired, row.refused].map((count) => formatCount(count)),
      verdictText(row),
    ]),
    terminal,
  );
  const advice = cacheAdvice(all).map(({ text, isWarning }) => (isWarning ? yellow(text) : text));
  const title = "Each region's fullest memory and disk, and evictions in the last 10 to 15 minutes:";
  return ["", title, table, ...advice, ...restLines];
}
