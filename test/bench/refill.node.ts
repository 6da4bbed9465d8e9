// `npm run bench -- refill [ROUNDS]`: how long a purge of everything takes with a refill of 200 pages, in five regions at their
// emulated distances. Each page was visited once in each region. Afterwards browsers request all of them again.

import { availableParallelism, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { receiptSchema } from "../../control-plane/api/schemas.ts";
import { cacheStatusOf, startCdn } from "../fixtures/cluster.node.ts";
import { startServer } from "../fixtures/local-server.node.ts";

const PAGES = Array.from({ length: 200 }, (_, index) => `/pages/${index}`);
/** A place in each region. */
const PLACES = ["37.8,-122.4", "40.7,-74.0", "GB", "JP", "AU"];
const ORIGIN_MILLIS = 50;
const VISITORS = 5;
const ROUNDS = Number(process.argv[2] ?? 3);

let [edition, requests] = [0, 0];
const origin = await startServer((request, response) => {
  if (request.url?.startsWith("/pages/")) requests += 1;
  const body = `<h1>Edition ${edition}</h1>${`<p>${request.url}</p>`.repeat(1_000)}`;
  response.writeHead(200, { "content-type": "text/html", "cache-control": "public, max-age=3600" });
  setTimeout(() => response.end(body), ORIGIN_MILLIS);
});
const cdn = await startCdn({
  frontDoor: Number(process.env.PORT ?? 24_787),
  distances: "emulated",
  // All regions share this machine, and none must look lost when it is busy.
  waits: "endless",
  input: {
    origins: { site: { url: origin.url, place: "enam", shield: "enam" } },
    regions: { wnam: {}, enam: {}, weur: {}, apac: {}, oc: {} },
    routes: [{ name: "pages", origin: "site" }],
  },
});

/** Visits every page from every place, and returns how many got the present edition as a hit. */
async function visitAll(): Promise<number> {
  let hits = 0;
  const visitFrom = async (place: string): Promise<void> => {
    const waiting = PAGES.values();
    const visit = async (): Promise<void> => {
      for (const path of waiting) {
        const response = await cdn.visit(path, place);
        const isHit = /meridian-(?:shard|edge);hit/.test(cacheStatusOf(response));
        if (isHit && response.text.includes(`Edition ${edition}<`)) hits += 1;
      }
    };
    await Promise.all(Array.from({ length: VISITORS }, visit));
  };
  await Promise.all(PLACES.map(visitFrom));
  return hits;
}

try {
  await visitAll();
  await cdn.filled();
  for (let round = 0; round < ROUNDS; round += 1) {
    // The counts reach the meters.
    await sleep(3_000);
    [edition, requests] = [edition + 1, 0];
    const beganAt = performance.now();
    const { json } = await cdn.api("/v1/purges", { everything: true, refill: PAGES.length });
    const seconds = ((performance.now() - beganAt) / 1_000).toFixed(1);
    const { warm, failures = [] } = receiptSchema.parse(json).refill ?? {};
    const load = `load ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`;
    console.log(`${warm} warm and ${failures.length} failures in ${seconds} s, ${requests} origin requests; ${load}`);
    if (failures[0] !== undefined) console.log(`  first failure: ${failures[0].url}: ${failures[0].detail}`);
    console.log(`  then ${await visitAll()} of ${PAGES.length * PLACES.length} visits were hits of the new edition`);
  }
} finally {
  await cdn.end();
  origin.stop();
}
