// `npm run bench -- healthy-origin`: how long visitors wait when no stored response can help them, as a multiple of the
// time without Meridian. The origin's speed does not depend on its load, and it has served quick files before. One
// region without distances, default settings, a browser's headers and cookies. It reports and never fails because of a
// number.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { type BrowserHeaders, navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { startCdn } from "../fixtures/cluster.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    shards: { type: "string", default: "4" },
    port: { type: "string", default: "30307" },
  },
});
const rounds = Math.min(100, Math.max(1, Math.trunc(Number(values.rounds)) || 1));

interface Load {
  readonly name: string;
  readonly requests: number;
  /** Between two visitors. With 0 the slowest response counts, otherwise the median. */
  readonly pauseMillis: number;
  readonly path: (serial: number) => string;
  readonly headers: (visitor: number) => BrowserHeaders;
}

const LOADS: readonly Load[] = [
  {
    name: "200 cold pages of 300 ms, the last",
    requests: 200,
    pauseMillis: 0,
    path: (serial) => `/pages/${serial}`,
    headers: navigationHeaders,
  },
  {
    name: "100 cold images of 2 s, the last",
    requests: 100,
    pauseMillis: 0,
    path: (serial) => `/_next/image?url=${serial}.jpg&w=640`,
    headers: () => subresourceHeaders("image", 1),
  },
  {
    name: "private page of 0.5 s, ten a second, median",
    requests: 100,
    pauseMillis: 100,
    path: () => "/cart",
    headers: navigationHeaders,
  },
];

const PAGE = Array.from({ length: 400 }, (_, index) => `<li>Product ${index * 7_919}</li>`).join("");
const FILE = { millis: 0, type: "text/css", control: "public, max-age=600", body: "p {}" };
/** By the first segment of the path. */
const RESPONSES: Readonly<Record<string, typeof FILE>> = {
  pages: { ...FILE, millis: 300, type: "text/html", body: PAGE },
  _next: { ...FILE, millis: 2_000, type: "image/webp", body: "x".repeat(30_000) },
  cart: { millis: 500, type: "text/html", control: "private, no-store", body: PAGE },
};

let [originRequests, atOrigin, serial] = [0, 0, 0];
const origin = createServer({ keepAliveTimeout: 0 }, async ({ url = "" }, response) => {
  const { millis, type, control, body } = RESPONSES[url.split("/")[1] ?? ""] ?? FILE;
  originRequests += 1;
  atOrigin += 1;
  await sleep(millis);
  atOrigin -= 1;
  response.setHeader("content-type", type).setHeader("cache-control", control).end(body);
});
await once(origin.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${(origin.address() as AddressInfo).port}`;
const cdn = await startCdn({
  frontDoor: Number(values.port),
  waits: "by-faults",
  input: {
    origins: { site: { url } },
    regions: { weur: { shards: Number(values.shards) } },
    routes: [{ name: "all", origin: "site" }],
  },
});

interface Run {
  readonly millis: number;
  readonly errors: number;
  readonly originRequests: number;
}

async function run(base: string, { requests, pauseMillis, path, headers }: Load): Promise<Run> {
  originRequests = 0;
  let errors = 0;
  const visits = Array.from({ length: requests }, async (_, visitor) => {
    await sleep(visitor * pauseMillis);
    const startedAt = performance.now();
    const { status } = await cdn.request(`${base}${path(serial++)}`, { headers: headers(visitor) });
    if (status !== 200) errors += 1;
    return performance.now() - startedAt;
  });
  const took = await Promise.all(visits);
  // Background fills belong to this run.
  do await sleep(500);
  while (atOrigin > 0);
  return { millis: pauseMillis === 0 ? Math.max(...took) : quantile(took, 0.5), errors, originRequests };
}

const head = ["", "direct, ms", "Meridian, ms", "ratio in each round", "errors", "origin requests"];
const table = new Table({ head, style: { head: [], border: [] } });
try {
  for (let file = 0; file < 100; file += 1)
    await cdn.visit(`/${file}.css`, undefined, { headers: subresourceHeaders("style", 1) });
  for (const load of LOADS) {
    const pairs: { readonly direct: Run; readonly through: Run }[] = [];
    for (let round = 0; round < rounds; round += 1)
      pairs.push({ direct: await run(url, load), through: await run(cdn.cluster.frontDoor, load) });
    const median = (of: (pair: (typeof pairs)[number]) => number): string => quantile(pairs.map(of), 0.5).toFixed(0);
    table.push([
      load.name,
      median(({ direct }) => direct.millis),
      median(({ through }) => through.millis),
      pairs.map(({ direct, through }) => (through.millis / direct.millis).toFixed(2)).join(", "),
      pairs.reduce((sum, { through }) => sum + through.errors, 0),
      median(({ through }) => through.originRequests),
    ]);
  }
  console.log(table.toString());
  console.log(`Times and origin requests are medians of ${rounds} rounds; errors are those of all rounds.`);
} finally {
  await cdn.end();
  origin.close().closeAllConnections();
}
