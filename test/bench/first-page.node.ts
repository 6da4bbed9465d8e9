// `npm run bench -- first-page`: the first page of a new isolate in São Paulo, at emulated distances. Another isolate of
// its data centre had a request two seconds before. The region and the origin are in enam.

import { setTimeout as sleep } from "node:timers/promises";
import Table from "cli-table3";
import { cacheStatusOf, startCdn } from "../fixtures/cluster.node.ts";
import { replaceIsolate } from "../fixtures/new-isolates.node.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { quantile } from "./ratios.ts";

const ROUNDS = 9;
/** The pause is what is measured: it outlasts the default lease. */
const PAUSE_MILLIS = 2_000;
const [SAO_PAULO, CENTRE] = ["-23.55,-46.63", "GRU"];
const PAGE = { body: Buffer.from("page ".repeat(4_000)), headers: { "cache-control": "max-age=86400" } };
const ROWS = [
  { name: "straight to the origin", path: "/direct", expected: /bypass/ },
  { name: "default lease", path: "/short", expected: /meridian-shard;hit/ },
  { name: "the data centre's lease of 30 s", path: "/long", expected: /^meridian-edge;hit.*detail=store/ },
] as const;

const origin = await startPlainOrigin();
const cdn = await startCdn({
  regions: ["enam"],
  distances: "emulated",
  input: {
    origins: { site: { url: origin.url, shield: "enam" } },
    regions: { enam: {} },
    routes: [
      { name: "direct", match: { paths: ["/direct"] }, origin: "site", mode: "bypass" },
      { name: "long", match: { paths: ["/long"] }, origin: "site", edgeLeaseSeconds: 30 },
      { name: "short", origin: "site" },
    ],
  },
});

async function firstPage({ name, path, expected }: (typeof ROWS)[number]): Promise<number> {
  await cdn.visit(path, SAO_PAULO);
  await replaceIsolate(cdn, "enam", CENTRE);
  await sleep(PAUSE_MILLIS);
  const startedAt = performance.now();
  const response = await cdn.visit(path, SAO_PAULO);
  const took = performance.now() - startedAt;
  const status = cacheStatusOf(response);
  if (response.status !== 200 || !expected.test(status)) throw new Error(`${name}: ${response.status} ${status}`);
  return took;
}

try {
  for (const { path } of ROWS) origin.pages.set(path, PAGE);
  // The scout, the request that waits for the fill, and the hit that is copied.
  for (const path of ["/short", "/long"]) for (let count = 0; count < 3; count++) await cdn.visit(path, SAO_PAULO);
  const times = ROWS.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [index, row] of ROWS.entries()) times[index]?.push(await firstPage(row));
  }
  const medians = times.map((all) => quantile(all, 0.5));
  const table = new Table({ head: ["emulated", "median", "to the origin's"], style: { head: [], border: [] } });
  for (const [index, median] of medians.entries())
    table.push([ROWS[index]?.name, `${median.toFixed(0)} ms`, (median / (medians[0] ?? Number.NaN)).toFixed(2)]);
  console.log(table.toString());
} finally {
  await cdn.end();
  await origin.stop();
}
