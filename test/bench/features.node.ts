// `npm run bench -- features`: the processor time and peak memory of the installed package's features, at a small, a
// usual and a tenfold size. A row's baseline runs right before each of its cells, so a slow period of the machine
// affects both. An operation that fails ends the benchmark, but no number does.

import { parseArgs } from "node:util";
import { BASELINES, ROWS } from "./features/rows.node.ts";
import { type Cost, Workbench } from "./features/workbench.node.ts";
import { readOptions } from "./options.node.ts";

const HELP = `Usage: npm run bench -- features [ROW...] [--installation FOLDER]

  ROW             only the rows that begin with this, with or without their group: video, purge, "API: purge"
  --installation  a folder in which the package is installed (default: pack and install this checkout)

It needs Linux, bash and GNU time. PORT moves the ports. The rows:
${ROWS.map(({ group, name }) => `  ${group}: ${name}`).join("\n")}`;

const { rows, installation } = readOptions(HELP, () => {
  const { values, positionals } = parseArgs({ options: { installation: { type: "string" } }, allowPositionals: true });
  const selected = positionals.flatMap((word) => {
    const found = ROWS.filter(({ group, name }) => `${group}: ${name}`.startsWith(word) || name.startsWith(word));
    if (found.length === 0) throw new Error(`There is no row ${word}.`);
    return found;
  });
  return { ...values, rows: ROWS.filter((row) => selected.length === 0 || selected.includes(row)) };
});

const whole = (value: number): string => Math.round(value).toLocaleString("en");
const cell = ({ millis }: Cost, baseline: Cost): string =>
  `${(millis / baseline.millis).toFixed(1)} (${whole(millis)})`;

const bench = new Workbench();
try {
  await bench.open(installation);
  console.log("Each cell has the ratio to the baseline, and the processor time in milliseconds.\n");
  console.log("| feature | sizes | baseline | small | usual | tenfold | peak MiB |\n|---|---|---|---|---|---|---|");
  for (const [index, { group, name, sizes, work, baseline }] of rows.entries()) {
    if (group !== rows[index - 1]?.group) await bench.stopServers();
    const cells: string[] = [];
    let peakMiB = 0;
    for (const size of sizes?.counts ?? [1]) {
      const floor = await BASELINES[baseline](bench, size);
      const cost = await work(bench, size);
      cells.push(cell(cost, floor));
      peakMiB = Math.max(peakMiB, cost.peakMiB);
    }
    const label = sizes === undefined ? "" : `${sizes.counts.map(whole).join(" / ")} ${sizes.unit}`;
    const figures = sizes === undefined ? ["", ...cells, ""] : cells;
    console.log(`| ${[`${group}: ${name}`, label, baseline, ...figures, whole(peakMiB)].join(" | ")} |`);
  }
} finally {
  await bench.close();
}
