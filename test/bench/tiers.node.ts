// `npm run bench -- tiers FILE...`: where the requests of a trace are served if regions have memory and disks, and what
// they write. The files have the format CTR1 (test/fixtures/trace-file.node.ts). `--zipf` generates a trace instead.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { bytes, KiB, MiB } from "../../config/runtime/units.ts";
import { replayTiers } from "../fixtures/replay-tiers.node.ts";
import { type RecordedTrace, readTrace } from "../fixtures/trace-file.node.ts";
import { Chance } from "../sim/chance.ts";

const HELP = `Usage: npm run bench -- tiers [options] FILE...

  FILE          a trace in the format CTR1, compressed with gzip
  --zipf N      instead of a file: 500,000 requests, 40 a second, for N objects of 2 to 200 KiB with Zipf popularity
  --regions N   (default 3)
  --shards N    of each region (default 4)
  --memory MIB  for the entries of each region (default 40)
  --shelf MIB   of each shard on disk (default 1024); 0: none
  --json        print the numbers as JSON
  --help        show this`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    zipf: { type: "string" },
    regions: { type: "string", default: "3" },
    shards: { type: "string", default: "4" },
    memory: { type: "string", default: "40" },
    shelf: { type: "string", default: "1024" },
    json: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});

function zipfTrace(objects: number): RecordedTrace {
  const chance = new Chance(1);
  const sizes = Array.from({ length: objects }, () => Math.round(2 * KiB * 100 ** chance.number()));
  const requests = Array.from({ length: 500_000 }, () => Math.floor(objects ** chance.number()) - 1);
  return { name: `${objects} objects`, sizes, requests, gaps: requests.map((_, index) => (index % 4 === 0 ? 1 : 0)) };
}

if (values.help || (positionals.length === 0 && values.zipf === undefined)) console.log(HELP);
else {
  const tiers = {
    regions: Number(values.regions),
    shards: Number(values.shards),
    memory: bytes(Number(values.memory) * MiB),
    diskCache: bytes(Number(values.shelf) * MiB),
  };
  const traces = values.zipf === undefined ? positionals.map(readTrace) : [zipfTrace(Number(values.zipf))];
  const rows = traces.map((trace) => ({ trace: trace.name, ...replayTiers(trace, tiers) }));
  if (values.json) console.log(JSON.stringify(rows, undefined, 2));
  else {
    const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
    const table = new Table({
      head: ["requests answered by", "memory", "disk", "shield", "origin", "rows written per request"],
      style: { head: [], border: [] },
    });
    for (const { trace, memory, diskCache, shield, origin, rows: written } of rows) {
      table.push([trace, ...[memory, diskCache, shield, origin].map(percent), written.toFixed(3)]);
    }
    console.log(table.toString());
  }
}
