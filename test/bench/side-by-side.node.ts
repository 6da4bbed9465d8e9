// Compares the processor time that several scripts need for the same requests. Each script has its own workerd process,
// and their blocks alternate, so that other work on the machine affects them alike.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Pool } from "undici";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { ratiosTo, type Spread, spreadOf } from "./ratios.ts";
import type { Subject } from "./server.node.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "30" }, millis: { type: "string", default: "400" } },
});
const rounds = Math.min(200, Math.max(1, Math.trunc(Number(values.rounds)) || 1));
const millis = Math.min(10_000, Math.max(100, Math.trunc(Number(values.millis)) || 100));
const CONNECTIONS = 16;

interface Started {
  readonly script: string;
  readonly subject: Subject;
  readonly pool: Pool;
}

/** Sends requests for `duration` milliseconds. Returns the server's processor time for each, in microseconds. */
async function block({ subject, pool }: Started, path: string, duration: number): Promise<number> {
  const [cpuBefore, startedAt] = [subject.cpuMicros() ?? 0, performance.now()];
  let requests = 0;
  const sendRequests = async (): Promise<void> => {
    while (performance.now() - startedAt < duration) {
      const headers = { ...navigationHeaders(requests), "cf-connecting-ip": `198.51.100.${requests % 250}` };
      const { statusCode, body } = await pool.request({ path, method: "GET", headers });
      await body.dump();
      if (statusCode !== 200) throw new Error(`${path}: the answer is a ${statusCode}`);
      requests += 1;
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, sendRequests));
  return ((subject.cpuMicros() ?? 0) - cpuBefore) / requests;
}

const range = ({ median, low, high }: Spread, digits: number): string =>
  `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;

/** Prints each script's cost for each path, in relation to the first script's. */
export async function compareScripts(
  scripts: Record<string, () => Promise<Subject>>,
  paths: Record<string, string>,
): Promise<void> {
  const all: Started[] = [];
  try {
    for (const [script, start] of Object.entries(scripts)) {
      const subject = await start();
      all.push({ script, subject, pool: new Pool(subject.url, { connections: CONNECTIONS }) });
    }
    const table = new Table({
      head: ["", "script", "CPU µs/request", "to the first"],
      style: { head: [], border: [] },
    });
    for (const [name, path] of Object.entries(paths)) {
      const costs = new Map(all.map(({ script }) => [script, [] as number[]]));
      // Code is optimised after thousands of requests.
      for (const one of all) await block(one, path, 10 * millis);
      for (let round = 0; round < rounds; round += 1) {
        for (const one of round % 2 === 0 ? all : all.toReversed()) {
          costs.get(one.script)?.push(await block(one, path, millis));
        }
      }
      const [baseline = []] = costs.values();
      for (const [script, own] of costs) {
        table.push([name, script, range(spreadOf(own), 0), range(ratiosTo(baseline, own), 3)]);
      }
    }
    console.log(table.toString());
    console.log(
      `Medians (middle half) of ${rounds} blocks of ${millis} ms, ${CONNECTIONS} connections, one workerd for each line.`,
    );
  } finally {
    for (const { pool, subject } of all) {
      await pool.close();
      await subject.stop();
    }
  }
}
