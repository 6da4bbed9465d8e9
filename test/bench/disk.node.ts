// `npm run bench -- disk`: what a hit costs that comes from a shard's disk, in relation to one from memory. The pages
// of 16 KiB do not fit into the memory of the region, except for a few. Both kinds alternate.

import { setTimeout as sleep } from "node:timers/promises";
import Table from "cli-table3";
import { Pool } from "undici";
import { KiB } from "../../config/runtime/units.ts";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { startCdn } from "../fixtures/cluster.node.ts";
import { startServer } from "../fixtures/local-server.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import { spreadOf } from "./ratios.ts";

const PAGES = 1_600;
const POPULAR = 60;
const ROUNDS = 9;
const CONNECTIONS = 16;

const page = Buffer.alloc(16 * KiB, "x");
const origin = await startServer((_request, response) => {
  const headers = { "content-type": "image/png", "cache-control": "max-age=3600", "content-length": page.length };
  response.writeHead(200, headers).end(page);
});
const cdn = await startCdn({
  regions: ["weur"],
  waits: "by-faults",
  input: {
    memoryMiB: 48,
    origins: { site: { url: origin.url, shield: "weur", maxConcurrent: 64 } },
    // A shard writes 60 pages at once, and then a few a second.
    regions: { weur: { shards: 32 } },
    routes: [{ name: "pages", origin: "site", edgeCache: "never" }],
  },
});
const pid = cdn.cluster.region("weur").pid ?? 0;
const pool = new Pool(cdn.cluster.edges.weur ?? "", { connections: CONNECTIONS });

/**
 * Requests `count` pages in turn, the first `among` of them. Returns the region's processor time for each, and the
 * share from disk.
 */
async function request(count: number, among: number): Promise<{ readonly micros: number; readonly fromDisk: number }> {
  const before = cpuMicrosOf(pid) ?? 0;
  let [next, fromDisk] = [0, 0];
  const sendRequests = async (): Promise<void> => {
    while (next < count) {
      const { headers, body } = await pool.request({
        method: "GET",
        path: `/${next++ % among}`,
        headers: subresourceHeaders("image", next),
      });
      await body.dump();
      if (/detail=shelf/.test(String(headers["cache-status"]))) fromDisk += 1;
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, sendRequests));
  return { micros: ((cpuMicrosOf(pid) ?? 0) - before) / count, fromDisk: fromDisk / count };
}

try {
  console.log(`Storing ${PAGES} pages, which takes half a minute.`);
  while ((await request(PAGES, PAGES)).fromDisk < 0.9) await sleep(1_100);
  const rounds: { disk: number; memory: number }[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const disk = await request(PAGES, PAGES);
    await request(POPULAR, POPULAR);
    const memory = await request(2 * PAGES, POPULAR);
    rounds.push({ disk: disk.micros, memory: memory.micros });
  }
  const table = new Table({ head: ["a hit of 16 KiB", "processor time"], style: { head: [], border: [] } });
  const shown = (values: readonly number[], digits: number): string => {
    const { median, low, high } = spreadOf(values);
    return `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;
  };
  table.push(
    [
      "from memory",
      `${shown(
        rounds.map(({ memory }) => memory),
        0,
      )} µs`,
    ],
    [
      "from disk",
      `${shown(
        rounds.map(({ disk }) => disk),
        0,
      )} µs`,
    ],
    [
      "ratio",
      shown(
        rounds.map(({ disk, memory }) => disk / memory),
        2,
      ),
    ],
  );
  console.log(table.toString());
} finally {
  await pool.destroy();
  await cdn.end();
  origin.stop();
}
