// `npm run bench -- idle`: the first hit and the first miss after a pause of all nine regions, at emulated distances,
// beside a warm hit of a shard, a warm miss and the distance to the origin. The objects have been evicted by then. After
// the longest pause only the heartbeat spares the hub a wait for half of all hubs. Also measures the processor time of
// idle processes. It reports and never fails because of a time.

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { LIMITS } from "../../config/limits.ts";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { cacheStatusOf, startCdn } from "../fixtures/cluster.node.ts";
import { NINE_REGIONS } from "../fixtures/nine-regions.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    region: { type: "string", default: "weur" },
    port: { type: "string", default: "23487" },
  },
  strict: false,
});
const rounds = Number(values.rounds);
const region = NINE_REGIONS.find((id) => id === values.region);
if (region === undefined) throw new Error(`--region takes one of ${NINE_REGIONS.join(", ")}`);
/** Where the origin and its shield are. */
const SHIELD: RegionId = "enam";
/** Longer than a provisional lease can be had. */
const LONG_SECONDS = (LIMITS.hearingMillis + LIMITS.cutOffServeMillis) / 1_000 + 5;
/** By then, everything that the last request started has ended. */
const SETTLED_MILLIS = 5_000;
const REPEATED_REQUESTS = 20;
const PAGE = { body: Buffer.from("page"), headers: { "cache-control": "max-age=86400" } };

const origin = await startPlainOrigin();
const cdn = await startCdn({
  frontDoor: Number(values.port),
  regions: NINE_REGIONS,
  distances: "emulated",
  input: {
    origins: { site: { url: origin.url, shield: SHIELD } },
    regions: Object.fromEntries(NINE_REGIONS.map((id) => [id, {}])),
    routes: [
      { name: "shard", match: { paths: ["/at-shard"] }, origin: "site", edgeCache: "never" },
      { name: "all", origin: "site" },
    ],
  },
});
const edge = cdn.cluster.edges[region];
const times = new Map<string, number[]>();
const idleShares: number[] = [];
let visitors = 0;

/** One request by a client close to the region's edge. */
function visit(path: string): ReturnType<typeof cdn.request> {
  origin.pages.set(path, PAGE);
  return cdn.request(`${edge}${path}`, { headers: navigationHeaders(++visitors) });
}

/** Notes the time of a request under `name`. Throws if its `Cache-Status` is not as expected. */
async function measure(name: string, path: string, expected: RegExp): Promise<void> {
  const startedAt = performance.now();
  const response = await visit(path);
  const took = performance.now() - startedAt;
  const status = cacheStatusOf(response);
  if (response.status !== 200 || !expected.test(status) || status.includes("cut-off")) {
    throw new Error(`${name}: ${response.status} ${status}`);
  }
  times.set(name, [...(times.get(name) ?? []), took]);
}

const hit = (name: string, path: string): Promise<void> => measure(name, path, /meridian-shard; ?hit/);
const miss = (name: string): Promise<void> => measure(name, `/new-${visitors}`, /meridian-shard; ?fwd/);

const cpu = (): number =>
  cdn.cluster.regions().reduce((sum, { pid }) => sum + (pid === undefined ? 0 : (cpuMicrosOf(pid) ?? 0)), 0);

async function pause(seconds: number): Promise<void> {
  await sleep(SETTLED_MILLIS);
  const [before, startedAt] = [cpu(), performance.now()];
  await sleep(seconds * 1_000 - SETTLED_MILLIS);
  idleShares.push((cpu() - before) / 1_000 / (performance.now() - startedAt));
}

try {
  // The first visitor's response is not stored. The second visitor waits for the one that is.
  for (const path of ["/page", "/page", "/page", "/at-shard", "/at-shard"]) await visit(path);
  for (let count = 0; count < REPEATED_REQUESTS; count++) await hit("warm hit of a shard", "/at-shard");
  for (let count = 0; count < REPEATED_REQUESTS; count++) await miss("warm miss");
  for (let round = 1; round <= rounds; round++) {
    process.stderr.write(`\rround ${round} of ${rounds}`);
    for (const seconds of [12, 50, LONG_SECONDS]) {
      await pause(seconds);
      await hit(`first hit after ${seconds} s`, "/page");
      await measure(`the next hit after ${seconds} s`, "/page", /hit/);
    }
    await pause(LONG_SECONDS);
    await miss(`first miss after ${LONG_SECONDS} s`);
  }
  process.stderr.write("\n");
  const table = new Table({
    head: [`milliseconds in ${region}, emulated`, "median", "least", "most"],
    colAligns: ["left", "right", "right", "right"],
    style: { head: [], border: [] },
  });
  for (const [name, all] of times) {
    table.push([name, ...[quantile(all, 0.5), Math.min(...all), Math.max(...all)].map((time) => time.toFixed(1))]);
  }
  console.log(table.toString());
  const trip = roundTrip(REGIONS[region].place, REGIONS[SHIELD].place);
  console.log(`The emulated round trip to the origin in ${SHIELD} is ${trip.toFixed(0)} ms.`);
  console.log(`${rounds} requests after each pause, and ${REPEATED_REQUESTS} warm ones.`);
  const share = quantile(idleShares, 0.5);
  console.log(`Processor time of all nine processes while idle: ${(share * 100).toFixed(1)} % of one core.`);
} finally {
  await cdn.end();
  await origin.stop();
}
