// `npm run bench -- traces FILE...`: hit ratios of the production store on request traces, beside plain LRU and the
// best possible. The files have the format CTR1 (test/fixtures/trace-file.node.ts).

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { type Bytes, bytes } from "../../config/runtime/units.ts";
import { type HitRatios, withForesight, withLru, withProduction } from "../fixtures/replay.ts";
import { readTrace } from "../fixtures/trace-file.node.ts";

const HELP = `Usage: npm run bench -- traces [options] FILE...

  FILE          a trace in the format CTR1, compressed with gzip
  --share N     memory, as a share of all objects' bytes in per cent (default 1)
  --json        print the numbers as JSON
  --help        show this`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    share: { type: "string", default: "1" },
    json: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});

const totalOf = (sizes: ArrayLike<number>): Bytes => bytes(Array.from(sizes).reduce((sum, size) => sum + size, 0));

if (values.help || positionals.length === 0) console.log(HELP);
else {
  const rows = positionals.map((file) => {
    const trace = readTrace(file);
    const capacity = bytes(Math.round((totalOf(trace.sizes) * Number(values.share)) / 100));
    const [lru, store, best] = [withLru, withProduction, withForesight].map((run) => run(trace, capacity)) as [
      HitRatios,
      HitRatios,
      HitRatios,
    ];
    const gapClosed = (store.objects - lru.objects) / (best.objects - lru.objects);
    return { trace: trace.name, lru, store, best, gapClosed };
  });
  if (values.json) console.log(JSON.stringify(rows, undefined, 2));
  else {
    const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
    const table = new Table({
      head: ["hits, of objects / of bytes", "LRU", "the store", "best possible", "gap closed"],
      style: { head: [], border: [] },
    });
    for (const { trace, lru, store, best, gapClosed } of rows) {
      table.push([
        trace,
        ...[lru, store, best].map((one) => `${percent(one.objects)} / ${percent(one.bytes)}`),
        percent(gapClosed),
      ]);
    }
    console.log(table.toString());
  }
}
