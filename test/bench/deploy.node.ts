// `npm run bench -- deploy`: what clients and the origin notice when a deployment resets all objects of three regions
// under a steady load. Every fifth request is for a page that nobody has requested before, so fills are in progress at
// any time. Clients of weur request these from a route that only weur may serve. It reports and never fails because of
// a number.

import { performance } from "node:perf_hooks";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { CLIENTS, type ClientOf, startSite } from "../scenario/deploys/site.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    clients: { type: "string", default: "48" },
    requests: { type: "string", default: "4000" },
    pages: { type: "string", default: "100" },
    "origin-millis": { type: "string", default: "100" },
  },
});
const [clients, requests, pages] = [values.clients, values.requests, values.pages].map(Number) as [
  number,
  number,
  number,
];
const REGIONS = Object.keys(CLIENTS) as ClientOf[];

interface Phase {
  readonly name: string;
  readonly took: number[];
  failed: number;
  elsewhere: number;
}
const phaseNamed = (name: string): Phase => ({ name, took: [], failed: 0, elsewhere: 0 });
const phases = [phaseNamed("before"), phaseNamed("in progress when it began"), phaseNamed("after")] as const;

const site = await startSite();
site.respondsIn = Number(values["origin-millis"]);
for (const region of REGIONS)
  for (let page = 0; page < pages; page += 1)
    await site.visit(region, `/${page}`, { headers: navigationHeaders(page) });

let sent = 0;
let deployedAt: number | undefined;
let requestsBefore = 0;
let deployment: Promise<number> | undefined;

async function visit(region: ClientOf, number: number): Promise<void> {
  const startedAt = performance.now();
  const isNew = number % 5 === 0;
  const path = isNew ? `${region === "weur" ? "/bound" : ""}/new-${number}` : `/${(number * 37) % pages}`;
  const { status, region: from } = await site
    .visit(region, path, { headers: navigationHeaders(number) })
    .catch(() => ({ status: 0, region: null }));
  const phase = deployedAt === undefined ? phases[0] : startedAt < deployedAt ? phases[1] : phases[2];
  phase.took.push(performance.now() - startedAt);
  if (status !== 200) phase.failed += 1;
  else if (from !== region) phase.elsewhere += 1;
}

async function client(region: ClientOf): Promise<void> {
  while (sent < requests) {
    const number = sent++;
    if (number === Math.floor(requests / 2)) {
      deployedAt = performance.now();
      requestsBefore = site.requests.length;
      deployment = site.deploy();
    }
    await visit(region, number);
  }
}

try {
  await Promise.all(Array.from({ length: clients }, (_, index) => client(REGIONS[index % REGIONS.length] as ClientOf)));
  const table = new Table({ head: ["requests", "number", "failed", "by another region", "half within", "99 of 100"] });
  for (const { name, took, failed, elsewhere } of phases) {
    const within = (share: number) => `${Math.round(quantile(took, share))} ms`;
    table.push([name, took.length, failed, elsewhere, within(0.5), within(0.99)]);
  }
  console.log(table.toString());
  const after = site.requests.slice(requestsBefore);
  console.log(`${await deployment} objects were reset. Since then the origin got ${after.length} requests`);
  console.log(`for ${new Set(after).size} pages, ${site.requests.length - after.length} requests before.`);
} finally {
  await site.stop();
}
