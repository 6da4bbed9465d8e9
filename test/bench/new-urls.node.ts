// `npm run bench -- new-urls`: how long visitors of new URLs wait for a slow origin, while each Durable Object has six
// connections. Visitors come at random times from Virginia, Amsterdam and Tokyo. Beside them, five popular pages get a
// request a second each. It runs the deployed script in virtual time, so the figures are always the same.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { scriptOf } from "../cost/isolate.node.ts";
import { DATA_CENTRES, SlowSite } from "../deployed/slow-site.node.ts";
import { Chances } from "../sim/chance.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({ options: { json: { type: "boolean" } } });

/** What a direct request takes, from any place. */
const DIRECT_MILLIS = 1_500;
const SECONDS = 60;
const POPULAR_PAGES = 5;

const start = await scriptOf();

async function measure(shards: number, rate: number): Promise<Record<string, number>> {
  const site = await SlowSite.start(start, { shards, pageAt: () => ({ takes: DIRECT_MILLIS }) });
  const chance = new Chances(1).of("visitors");
  const visits = (perSecond: number, pathOf: (index: number) => string) =>
    Promise.all(
      Array.from({ length: perSecond * SECONDS }, (_, index) => {
        const [from, isolate] = [chance.pick(DATA_CENTRES), chance.between(0, 3)];
        return site.visit(pathOf(index), { from, isolate, after: chance.between(0, SECONDS * 1_000) });
      }),
    );
  const [fresh, popular] = await site.until(
    Promise.all([
      visits(rate, (index) => `/new/${index}`),
      visits(POPULAR_PAGES, (index) => `/popular/${index % POPULAR_PAGES}`),
    ]),
  );
  const times = fresh.map(({ took }) => took);
  const hits = popular.filter(({ cacheStatus }) => cacheStatus.includes(";hit"));
  const requestCountFor = (prefix: string): number => site.requests.filter((path) => path.startsWith(prefix)).length;
  return {
    shards,
    "URLs a second": rate,
    failed: [...fresh, ...popular].filter(({ status }) => status !== 200).length,
    "median / direct": quantile(times, 0.5) / DIRECT_MILLIS,
    "slowest - direct, s": (Math.max(...times) - DIRECT_MILLIS) / 1_000,
    "requests a URL": requestCountFor("/new/") / fresh.length,
    "popular: % hits": (100 * hits.length) / popular.length,
    "requests a page": requestCountFor("/popular/") / POPULAR_PAGES,
  };
}

const rows: Record<string, number>[] = [];
for (const shards of [1, 4]) for (const rate of [3, 10, 50]) rows.push(await measure(shards, rate));
const table = new Table({ head: Object.keys(rows[0] ?? {}), style: { head: [], border: [], compact: true } });
table.push(...rows.map((row) => Object.values(row).map((value) => Number(value.toFixed(2)))));
console.log(values.json ? JSON.stringify(rows) : table.toString());
