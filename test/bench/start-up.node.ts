// `npm run bench -- start-up`: the processor time that a new isolate needs to parse and evaluate the deployed script.
// Each round starts one workerd process with a bare Worker and one with the script, and reads their processor times once
// they listen. The difference is the script's part. It reports and never fails because of a time.

import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import Table from "cli-table3";
import { convertV4MiniflareOptions, Miniflare, NoOpLog } from "miniflare";
import example from "../../config/example.config.ts";
import { compiledText } from "../../config/version/compiled.ts";
import { bundleWorker, COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { listProcesses } from "../../control-plane/local/supervision/processes.node.ts";
import { moduleFile } from "../../control-plane/package/locations.node.ts";
import { freePort } from "../fixtures/free-ports.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import { ratiosTo, type Spread, spreadOf } from "./ratios.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "20" } } });
const rounds = Number(values.rounds);
if (!(Number.isInteger(rounds) && rounds > 0)) throw new Error("--rounds takes a whole number above 0");

const BARE = "export default { fetch: () => new Response() };";
const script = await bundleWorker(moduleFile("edge/worker.ts"), [], compiledText(example));

/** The processor time of a workerd process with this script until it listens, in milliseconds. */
async function startMillis(contents: string): Promise<number> {
  const port = await freePort(new Set());
  const miniflare = new Miniflare(
    convertV4MiniflareOptions({
      host: "127.0.0.1",
      port,
      cf: false,
      log: new NoOpLog(),
      modules: [{ type: "ESModule", path: "worker.js", contents }],
      compatibilityDate: COMPATIBILITY.date,
      compatibilityFlags: [...COMPATIBILITY.flags],
    }),
  );
  try {
    await miniflare.ready;
    const runtime = (await listProcesses()).find(
      ({ parent, command }) => parent === process.pid && command.includes(`=127.0.0.1:${port}`),
    );
    const micros = runtime && cpuMicrosOf(runtime.pid);
    if (micros === undefined) throw new Error("this system does not report the processor time of a process");
    return micros / 1000;
  } finally {
    await miniflare.dispose();
  }
}

// The first start also reads workerd from disk.
await startMillis(BARE);
const bare: number[] = [];
const whole: number[] = [];
for (let round = 0; round < rounds; round++) {
  bare.push(await startMillis(BARE));
  whole.push(await startMillis(script));
}

const shown = ({ median, low, high }: Spread, digits: number): string =>
  `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;
const table = new Table({
  head: ["processor time of a start", "ms, median (middle half)", "to a bare Worker"],
  colAligns: ["left", "right", "right"],
  style: { head: [], border: [] },
});
const own = whole.map((time, round) => time - (bare[round] as number));
table.push(
  ["workerd with a bare Worker", shown(spreadOf(bare), 0), "1"],
  ["workerd with the script", shown(spreadOf(whole), 0), shown(ratiosTo(bare, whole), 2)],
  ["the script's part", shown(spreadOf(own), 0), shown(ratiosTo(bare, own), 2)],
);
console.log(table.toString());
const [size, compressed] = [script.length, gzipSync(script).byteLength].map((length) => Math.round(length / 1024));
console.log(`${rounds} rounds. The script has ${size} KiB, or ${compressed} KiB compressed.`);
