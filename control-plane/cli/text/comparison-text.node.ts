// Formats the comparison of two latency runs: each series' percentiles before and now, with the interval of the change.

import { millis } from "../../../config/runtime/units.ts";
import type { QuantileChange, RunComparison } from "../../latency/compare/compare.ts";
import type { SlowdownLimit } from "../../latency/compare/slowdown-limit.ts";
import { formatMillis, percent, rangeOf, summaryOf } from "../../latency/text.ts";
import type { Terminal } from "../terminal.node.ts";
import { drawTable, right } from "./table.node.ts";

/** `before` describes the earlier run: a file and its date. */
export function comparisonText({ changes, lost }: RunComparison, before: string, terminal: Terminal): string {
  const { colours } = terminal;
  if (changes.length === 0) return `Nothing can be compared with ${before}: the runs have no place in common.`;
  const table = drawTable(
    ["PLACE", "", "", right("BEFORE"), right("NOW"), right("CHANGE"), "INTERVAL"],
    changes.map((change, index) => {
      const previous = changes[index - 1];
      const isNewPlace = change.place !== previous?.place;
      const paint = { slower: colours.red, faster: colours.green, unclear: (text: string) => text }[change.verdict];
      return [
        isNewPlace ? colours.bold(change.place) : "",
        isNewPlace || change.kind !== previous?.kind ? change.kind : "",
        `p${change.percentile}`,
        formatMillis(millis(change.before)),
        formatMillis(millis(change.after)),
        paint(percent(change.after / change.before)),
        `${rangeOf(change)}${change.verdict === "unclear" ? "" : paint(`  ${change.verdict}`)}`,
      ];
    }),
    terminal,
  );
  return [
    `Compared with ${before}:`,
    "",
    table,
    "",
    ...summaryOf(changes),
    ...lost.map(({ place, kind }) => colours.yellow(`Note: ${place} ${kind} has no times in this run.`)),
  ].join("\n");
}

/** The message for an exceeded `--fail-if` limit, with the percentiles that exceed it. */
export const slowdownText = ({ text }: SlowdownLimit, changes: readonly QuantileChange[]): string =>
  `Slower than ${text} allows: ${changes
    .map(({ place, kind, percentile, before, after }) => {
      const times = `${formatMillis(millis(before))} to ${formatMillis(millis(after))} ms`;
      return `${place} ${kind} p${percentile} (${times})`;
    })
    .join(", ")}.`;

/**
 * The note that a slowdown may be due to a busier measuring machine. `before` and `after` are its processor load, from
 * 0 to 1.
 */
export const busierText = (before: number, after: number): string =>
  `This machine's processors were ${Math.round(after * 100)} % busy, and ${Math.round(before * 100)} % before, which may be the ` +
  "reason. Measure again while it has less to do.";
