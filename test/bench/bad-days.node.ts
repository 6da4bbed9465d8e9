// `npm run bench -- bad-days`: a small shop's bad days, and a large one's good days, which no remedy may spoil
// (test/cost/bad-day.node.ts). It runs on virtual time, so a seed always gives the same figures. It never fails because
// of a number.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { type Day, type DayResult, meridian, noCdn, playDay, varnish } from "../cost/bad-day.node.ts";
import { scriptOf } from "../cost/isolate.node.ts";

const LARGE: Day = { workers: 64, workMillis: [1_000, 2_000], seconds: 30 };
const DAYS: Readonly<Record<string, Day>> = {
  usual: {},
  viral: { views: 40, onPost: 0.75, consent: 1 / 3 },
  published: { views: 50, onPost: 0.9, seconds: 30, publishedAfter: 10_000 },
  crawler: { crawls: 20 },
  "crawled-search": { crawls: 20, isSearchPrivate: true },
  purged: { views: 40, seconds: 30, begins: "purged" },
  failing: { views: 0.2, checkouts: 0, seconds: 1_200, consent: 1 / 3, begins: "failing" },
  hanging: { views: 6, seconds: 120, begins: "hanging" },
  "large-cold": { ...LARGE, pages: 0, rare: 1, views: 15 },
  "large-purged": { ...LARGE, views: 40, begins: "purged" },
};
const HELP = `Usage: npm run bench -- bad-days [DAY...] [--seed N] [--shards N]

The days: ${Object.keys(DAYS).join(", ")}`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    shards: { type: "string", default: "4" },
    help: { type: "boolean", short: "h" },
  },
});
const options = { seed: Number(values.seed), shards: Number(values.shards) };
const names = positionals.length > 0 ? positionals : Object.keys(DAYS);
const isValid =
  names.every((name) => Object.hasOwn(DAYS, name)) && Object.values(options).every((n) => Number.isInteger(n) && n > 0);
if (values.help || !isValid) {
  console.log(HELP);
  process.exit(values.help ? 0 : 2);
}

const percent = (value: number): string => (Number.isNaN(value) ? "-" : `${Math.round(value)} %`);
const within = (seconds: number): string => (Number.isNaN(seconds) ? "" : ` in ${seconds.toFixed(1)} s`);
const cellOf = ({ goodViews, checkouts, checkoutSeconds, mostAtOnce, requests }: DayResult): string =>
  `${percent(goodViews)}, ${percent(checkouts)}${within(checkoutSeconds)}, ${mostAtOnce} of ${requests}`;

const fronts = { "no CDN": noCdn, "a model of Varnish": varnish, Meridian: meridian(await scriptOf()) };
const table = new Table({ head: ["day", ...Object.keys(fronts)], style: { head: [], compact: true } });
for (const name of names) {
  const row = [name];
  for (const front of Object.values(fronts)) row.push(cellOf(await playDay(front, { ...DAYS[name], ...options })));
  table.push(row);
}
console.log(
  `Simulated: views within 3 s, checkouts that succeed and their median time, and the origin's most requests at once, of all.\n${table}`,
);
