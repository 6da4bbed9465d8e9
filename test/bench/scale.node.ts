// `npm run bench -- scale`: the calls a second that reach a region's busiest shard, its hub and its meter, as shards and
// isolates grow. test/deployed/large-region.node.ts runs the deployed script on virtual time. It counts calls, and models
// neither their cost nor overload. Each region gets four loads in turn, for five seconds each:
//
// - reads: each isolate gets one request a second, for one of 64 cached pages;
// - `config apply`: the reads again, from the moment at which a version that redirects other paths is applied;
// - redirects: each isolate gets one request a second, for such a path;
// - POSTs: the region gets 30 a second to one URL, and nothing else.
//
// A figure is the busiest second of a load and of the quiet minute after it, in which counts reach the meter.
// `--shards` and `--isolates` take other numbers, separated by commas. It never fails because of a number.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { scriptOf } from "../cost/isolate.node.ts";
import { type Call, LargeRegion } from "../deployed/large-region.node.ts";
import { oneRoute } from "../deployed/whole-site.node.ts";

const PAGES = 64;
const POSTS_PER_SECOND = 30;
const LOAD_SECONDS = 5;
const QUIET_MILLIS = 60_000;
const REDIRECT = { actions: { redirect: { paths: [{ from: "/old/*", to: "/shop/*", status: 302 }] } } };

const { values } = parseArgs({
  options: { shards: { type: "string", default: "2,4,16,64" }, isolates: { type: "string", default: "100,1000" } },
});
const start = await scriptOf();
const pageOf = (index: number): string => `/sale/${index % PAGES}`;

function numbersIn(option: keyof typeof values): number[] {
  const numbers = values[option].split(",").map(Number);
  if (numbers.every((number) => Number.isInteger(number) && number > 0)) return numbers;
  throw new Error(`--${option} takes whole numbers above 0, such as 4,16`);
}

/** The most calls that one object of a kind gets in one second, counted in whole seconds since `from`. */
function busiest(calls: readonly Call[], kind: string, from: number): number {
  const bySecond = Map.groupBy(
    calls.filter(({ to }) => to.startsWith(kind)),
    ({ to, at }) => `${to} ${Math.floor((at - from) / 1_000)}`,
  );
  return Math.max(0, ...[...bySecond.values()].map(({ length }) => length));
}

/** Runs a load, and returns the calls a second at the busiest shard, the hub and the meter. */
async function ratesUnder(region: LargeRegion, load: Promise<readonly { status: number }[]>): Promise<string> {
  const from = region.time.now;
  const failed = (await region.until(load)).filter(({ status }) => status >= 400);
  await region.pass(QUIET_MILLIS);
  const calls = region.calls.filter(({ at }) => at >= from);
  const rates = ["shard", "hub", "meter"].map((kind) => busiest(calls, kind, from)).join(" / ");
  return failed.length === 0 ? rates : `${rates} (${failed.length} requests failed)`;
}

async function measure(shards: number, isolates: number): Promise<string[]> {
  const region = await LargeRegion.start(start, { shards, isolates });
  const read = (seconds: number) => region.visits(isolates * seconds, 1_000 / isolates, pageOf);
  // The pages are cached first, and each isolate has had a request.
  await region.until(region.visits(3 * PAGES, 20, pageOf));
  await region.until(read(1));
  const reads = await ratesUnder(region, read(LOAD_SECONDS));
  await region.until(read(1));
  await region.submit(oneRoute(REDIRECT));
  const applied = await ratesUnder(region, read(LOAD_SECONDS));
  const redirects = region.visits(isolates * LOAD_SECONDS, 1_000 / isolates, () => "/old/tea");
  const redirected = await ratesUnder(region, redirects);
  const post = region.visits(POSTS_PER_SECOND * LOAD_SECONDS, 1_000 / POSTS_PER_SECOND, () => "/cart", {
    method: "POST",
  });
  return [reads, await ratesUnder(region, post), applied, redirected];
}

const table = new Table({
  head: ["isolates", "shards", "reads", "POSTs", "after config apply", "redirects"],
  colAligns: ["right", "right", "right", "right", "right", "right"],
  style: { head: [], border: [], compact: true },
});
for (const isolates of numbersIn("isolates"))
  for (const shards of numbersIn("shards")) table.push([isolates, shards, ...(await measure(shards, isolates))]);
console.log("Most calls in a second at a shard / the hub / the meter, simulated");
console.log(table.toString());
