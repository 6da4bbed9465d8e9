// `meridian latency history`: how the latency of each URL developed over the runs made from here.

import type { Command } from "commander";
import { millis } from "../../../config/runtime/units.ts";
import { isEmulated, type LatencyTrend, type PastRun, readHistory, trendsOf } from "../../latency/history/history.ts";
import { historyFile, readHistoryFile } from "../../latency/history/history-file.node.ts";
import { EMULATED, formatMillis, measureOf, percent } from "../../latency/text.ts";
import type { CommonOptions } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { wholeNumber } from "../option-values.node.ts";
import type { Terminal } from "../terminal.node.ts";
import { drawTable, optional, right } from "../text/table.node.ts";

/** The highest `--last`. Each run takes one character of a line, so this exceeds even a wide terminal. */
const HISTORY_RUNS = 200;

interface HistoryOptions extends CommonOptions {
  readonly url?: string;
  readonly last: number;
}

export function registerHistory(latency: Command, terminal: Terminal): void {
  latency
    .command("history")
    .description("show latency trends across earlier runs")
    .option("--url <url>", "only runs of URLs with this prefix")
    .option("--last <n>", "maximum number of runs per URL", wholeNumber(2, HISTORY_RUNS), 40)
    .option("--json", "print one JSON object and nothing else on standard output")
    .addHelpText(
      "after",
      `
Every run of meridian latency is added to the history, in .meridian/latency.jsonl. To measure regularly, use --every, or cron:
  */10 * * * *  cd /path/to/meridian && npx --no-install meridian latency --url https://cdn.example --json > /dev/null

The latest run is marked as slower if it is slower than all earlier runs. That needs at least 19 of them.
Exit codes: 0 done, 1 there is no history, 2 bad usage, 3 some of its lines cannot be read.`,
    )
    .action((_options: unknown, command: Command) => history(command.optsWithGlobals<HistoryOptions>(), terminal));
}

async function history({ url = "", last, json }: HistoryOptions, terminal: Terminal): Promise<void> {
  const file = historyFile(terminal.folder);
  const { runs, skipped } = readHistory(await readHistoryFile(file));
  if (skipped.length > 0) {
    const more = skipped.length > 1 ? ` (and ${skipped.length - 1} more)` : "";
    terminal.err(`${file}, line ${skipped[0]}${more} is damaged or from a newer release, and is left out: delete it.`);
  }
  const trends = trendsOf(
    runs.filter((run) => run.url.startsWith(url)),
    last,
  );
  if (json) terminal.out(JSON.stringify({ v: 1, trends }));
  else if (trends.length > 0) terminal.out(historyText(trends, runs, terminal));
  if (trends.length > 0) return terminal.exit(skipped.length === 0 ? EXIT.done : EXIT.partial);
  terminal.err(`No run${url === "" ? "" : ` of ${url}`} is in the history yet. Measure with: npx meridian latency`);
  terminal.exit(EXIT.failed);
}

/**
 * Formats the history of latency runs: for each URL one line per place and kind, with its latest p50 and a small chart.
 */
function historyText(trends: readonly LatencyTrend[], runs: readonly PastRun[], terminal: Terminal): string {
  const { colours } = terminal;
  const titled = Map.groupBy(trends, (trend) => {
    const rate = trend.perSecond === undefined ? "" : ` at ${trend.perSecond} requests a second`;
    return `${colours.bold(trend.url + rate)}  ${measureOf(trend)} in milliseconds`;
  });
  return [...titled]
    .map(([title, series]) => {
      const rows = series.map(({ place, kind, p50, latestP90, usualP50, latest }, index) => {
        const now = p50.at(-1) as number;
        const paint = latest === "slower" ? colours.red : latest === "faster" ? colours.green : (text: string) => text;
        return [
          place === series[index - 1]?.place ? "" : colours.bold(place),
          kind,
          String(p50.length),
          usualP50 === undefined ? "-" : formatMillis(millis(usualP50)),
          formatMillis(millis(now)),
          usualP50 === undefined ? "-" : paint(percent(now / usualP50)),
          formatMillis(millis(latestP90)),
          `${sparkline(p50)}${latest === "slower" || latest === "faster" ? paint(`  ${latest} than ever before`) : ""}`,
        ];
      });
      const columns = [
        "PLACE",
        "",
        ...["RUNS", "USUAL P50", "LATEST", "CHANGE"].map(right),
        optional(right("LATEST P90")),
        "P50 OF EACH RUN, FROM 0",
      ];
      const note = runs.some((run) => run.url === series[0]?.url && isEmulated(run)) ? `\n\n${EMULATED}` : "";
      return `${title}\n\n${drawTable(columns, rows, terminal)}${note}`;
    })
    .join("\n\n");
}

const LEVELS = "▁▂▃▄▅▆▇█";

/** Draws one bar for each value. The scale begins at 0, so that noise looks small. */
function sparkline(values: readonly number[]): string {
  const greatest = Math.max(...values);
  return values.map((value) => LEVELS[Math.max(0, Math.ceil((value / greatest) * LEVELS.length) - 1)] ?? "▁").join("");
}
