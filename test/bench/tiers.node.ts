// `npm run bench -- tiers FILE...`: where the requests of a trace are answered if regions have memory and disks, and
// what they write. The files have the format CTR1 (test/fixtures/trace-file.node.ts).

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { bytes, MiB } from "../../config/runtime/units.ts";
import { replayTiers } from "../fixtures/replay-tiers.node.ts";
import { readTrace } from "../fixtures/trace-file.node.ts";

const HELP = `Usage: npm run bench -- tiers [options] FILE...

  FILE          a trace in the format CTR1, compressed with gzip
  --regions N   (default 3)
  --shards N    of each region (default 4)
  --memory MIB  for the entries of each region (default 40)
  --shelf MIB   of each shard on disk (default 1024); 0: none
  --json        print the numbers as JSON
  --help        show this`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    regions: { type: "string", default: "3" },
    shards: { type: "string", default: "4" },
    memory: { type: "string", default: "40" },
    shelf: { type: "string", default: "1024" },
    json: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});

if (values.help || positionals.length === 0) console.log(HELP);
else {
  const tiers = {
    regions: Number(values.regions),
    shards: Number(values.shards),
    memory: bytes(Number(values.memory) * MiB),
    shelf: bytes(Number(values.shelf) * MiB),
  };
  const rows = positionals.map((file) => {
    const trace = readTrace(file);
    return { trace: trace.name, ...replayTiers(trace, tiers) };
  });
  if (values.json) console.log(JSON.stringify(rows, undefined, 2));
  else {
    const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
    const table = new Table({
      head: ["requests answered by", "memory", "disk", "shield", "origin", "rows written per request"],
      style: { head: [], border: [] },
    });
    for (const { trace, memory, shelf, shield, origin, rows: written } of rows) {
      table.push([trace, ...[memory, shelf, shield, origin].map(percent), written.toFixed(3)]);
    }
    console.log(table.toString());
  }
}
