// `npm run bench -- overload`: what a region still achieves when it gets more requests than its shard can process, from
// half to four times as many, and right after. The shard processes 20 a second (overload.worker.ts), so that the
// machine's speed changes little. Clients wait for two seconds. Goodput is the number of responses that they receive in
// that time, in the first seconds of a load and then. `--local`: the same for a region of the local run, which is one
// process (overloaded-region.worker.ts), through its front door.

import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Pool } from "undici";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { startCdn } from "../fixtures/cluster.node.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "15" },
    loads: { type: "string", default: "0.5,1,2,4,0.5" },
    local: { type: "boolean", default: false },
    port: { type: "string", default: "8787" },
  },
});
const seconds = Number(values.seconds);
const CAPACITY = 20;
const TIMEOUT_MILLIS = 2_000;
const PAGES = 20;

const origin = await startPlainOrigin();
for (let page = 0; page < PAGES; page += 1)
  origin.pages.set(`/page-${page}`, { body: Buffer.from("page"), headers: { "cache-control": "max-age=3600" } });
const input: ConfigInput = {
  origins: { shop: { url: origin.url } },
  regions: { weur: { shards: 1 } },
  routes: [{ name: "all", origin: "shop", edgeCache: "never" }],
};

/** Starts what gets the load. */
async function start(): Promise<{ readonly url: string; readonly end: () => Promise<void> }> {
  if (values.local) {
    const workerEntry = fileURLToPath(new URL("./overloaded-region.worker.ts", import.meta.url));
    const cdn = await startCdn({ frontDoor: Number(values.port), input, workerEntry, waits: "by-faults" });
    return { url: cdn.cluster.frontDoor, end: cdn.end };
  }
  const miniflare = await launchScript(new URL("./overload.worker.ts", import.meta.url), input);
  return { url: (await miniflare.ready).origin, end: () => miniflare.dispose() };
}
const { url, end } = await start();
const pool = new Pool(url, { connections: 1_000 });

/** How long a load has lasted when its steady state is measured. */
const ONSET_MILLIS = 5_000;

interface Results {
  /** Responses: when they were requested, since the load began, and how long they took. */
  readonly responses: { readonly at: number; readonly took: number }[];
  /** How long it took to refuse a request with 503 and Retry-After. */
  readonly refusals: number[];
  late: number;
  otherErrors: number;
}
const noResults = (): Results => ({ responses: [], refusals: [], late: 0, otherErrors: 0 });

async function send(page: number, at: number, results: Results): Promise<void> {
  const requestedAt = performance.now();
  try {
    const { statusCode, headers, body } = await pool.request({
      path: `/page-${page}`,
      method: "GET",
      headers: navigationHeaders(page),
      signal: AbortSignal.timeout(TIMEOUT_MILLIS),
    });
    await body.dump();
    const took = performance.now() - requestedAt;
    if (statusCode === 200) results.responses.push({ at, took });
    else if (statusCode === 503 && headers["retry-after"] !== undefined) results.refusals.push(took);
    else results.otherErrors += 1;
  } catch {
    // The client has timed out.
    results.late += 1;
  }
}

async function load(perSecond: number): Promise<Results> {
  const results = noResults();
  const startedAt = performance.now();
  const under: Promise<void>[] = [];
  for (let sent = 0; sent < perSecond * seconds; sent += 1) {
    const at = (sent * 1000) / perSecond;
    const early = startedAt + at - performance.now();
    if (early > 1) await sleep(early);
    under.push(send(sent % PAGES, at, results));
  }
  await Promise.all(under);
  return results;
}

try {
  for (let page = 0; page < PAGES; page += 1) await send(page, 0, noResults());
  const head = [
    "load",
    "requests/s",
    "goodput/s at first",
    "goodput/s then",
    "median",
    "99 of 100",
    "503/s",
    "after",
    "too late/s",
    "other errors",
  ];
  const table = new Table({ head, style: { head: [], border: [] } });
  const time = (waits: readonly number[], share: number): string =>
    waits.length === 0 ? "-" : `${quantile(waits, share).toFixed(0)} ms`;
  for (const times of values.loads.split(",").map(Number)) {
    const { responses, refusals, late, otherErrors } = await load(CAPACITY * times);
    const atFirst = responses.filter(({ at }) => at < ONSET_MILLIS).length;
    const waits = responses.map(({ took }) => took);
    table.push([
      times,
      CAPACITY * times,
      ((atFirst * 1000) / ONSET_MILLIS).toFixed(1),
      ((responses.length - atFirst) / (seconds - ONSET_MILLIS / 1000)).toFixed(1),
      time(waits, 0.5),
      time(waits, 0.99),
      (refusals.length / seconds).toFixed(1),
      time(refusals, 0.5),
      (late / seconds).toFixed(1),
      otherErrors,
    ]);
  }
  console.log(table.toString());
} finally {
  await pool.destroy();
  await end();
  await origin.stop();
}
