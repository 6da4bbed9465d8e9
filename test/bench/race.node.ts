// `npm run bench -- race`: whole pages by the clock, through the local run, through tiers of real nginx, and without a
// CDN. Unlike `pages`, it counts the time for computing. Distances are emulated, and caches begin empty. All get the
// same visits during the same minutes, so all meet the same load. A wrong response fails the run. Visitors enter
// Meridian by its front door. In a row that says "straight", they connect to their edge, as nginx's do.

import { availableParallelism, loadavg } from "node:os";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { quantile } from "../../control-plane/latency/compare/quantiles.ts";
import { WORLDWIDE } from "./log/audience.node.ts";
import type { Step } from "./log/traffic.ts";
import { NGINX } from "./nginx.node.ts";
import { checkoutAt, readOptions, wholeNumber } from "./options.node.ts";
import { generatedVisits } from "./pages/generated-site.ts";
import { load, RESPONDERS, view } from "./race/browser.node.ts";
import type { Contestant } from "./race/contestants.node.ts";
import { LINE_UPS, type LineUp, RIVAL } from "./race/line-ups.node.ts";

const HELP = `Usage: npm run bench -- race [options]

  --visits N      visits, 1.25 s apart on average; the first third only warms the caches (160)
  --seed N        selects the visits (1)
  --settings A,B  one race for each (default). With an origin that gives TTLs: default, or fast for sameForAll with
                  warmRegions. With a file server: static, for what init writes and for the guide's recipe
  --checkout DIR  runs another checkout's Meridian
  --port N        the first port that the local run tries`;

/** Visits are generated 5 s apart, and played so many times faster. */
const [APART_SECONDS, SPEED] = [5, 4];
/** Each CDN begins this much after the one before, so that they do not compute the same view at the same time. */
const STAGGER_MILLIS = 2_000;
/** Time for the regions to find each other. */
const SETTLE_MILLIS = 3_000;

function lineUpNamed(name: string): () => LineUp | Promise<LineUp> {
  const lineUp = Object.hasOwn(LINE_UPS, name) ? LINE_UPS[name] : undefined;
  if (lineUp === undefined) throw new Error(`--settings takes one or more of ${Object.keys(LINE_UPS).join(", ")}`);
  return lineUp;
}

const { nginx, visits, seed, races, placement } = readOptions(HELP, () => {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ options: { visits: text, seed: text, settings: text, checkout: text, port: text } });
  const { visits = "160", seed = "1", settings = "default", checkout, port } = values;
  if (NGINX === undefined) throw new Error("This benchmark needs nginx.");
  return {
    nginx: NGINX,
    visits: wholeNumber("visits", visits, 2),
    seed: wholeNumber("seed", seed, 0),
    races: settings.split(",").map(lineUpNamed),
    placement: {
      checkout: checkout === undefined ? undefined : checkoutAt(checkout),
      firstPort: port === undefined ? undefined : wholeNumber("port", port, 1_025),
    },
  };
});

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** The mean, the median and the p95. */
function figuresOf(times: readonly number[]): number[] {
  const sorted = times.toSorted((one, other) => one - other);
  return [sum(times) / times.length, quantile(sorted, 0.5), quantile(sorted, 0.95)];
}

const summary = (times: readonly number[]): string => figuresOf(times).map(Math.round).join(" / ");

interface Result {
  /** The figures by the clock, and then the origin's requests. */
  readonly compared: readonly number[];
  readonly row: Readonly<Record<string, string | number>>;
}

/** Plays the visits through one CDN. */
async function play(cdn: Contestant, steps: readonly Step[]): Promise<Result> {
  const originLoad = Object.assign(cdn.origin.load, { requests: 0, bytes: 0 });
  const before = cdn.cpuMicros();
  const views = await Promise.all(steps.map((step) => setTimeout(step.at / SPEED).then(() => view(cdn, step))));
  const counted = views.filter((_, index) => steps[index]?.isCounted);
  const requests = sum(steps.map(({ files }) => 1 + files.length));
  const wrong = sum(views.map((one) => one.wrong));
  const responders = counted.flatMap((one) => one.responders);
  const shares = RESPONDERS.map((tier) => responders.filter((one) => one === tier).length / responders.length);
  if (wrong > 0) process.exitCode = 1;
  const times = counted.map(({ clockMillis }) => clockMillis);
  const row = {
    "by the clock": summary(times),
    "by its trips": summary(counted.map(({ tripMillis }) => tripMillis)),
    "beyond them": summary(counted.map(({ clockMillis, tripMillis }) => clockMillis - tripMillis)),
    [`${RESPONDERS.join(" / ")}, %`]: shares.map((share) => Math.round(100 * share)).join(" / "),
    "origin requests": `${originLoad.requests} of ${requests}`,
    "origin MB": Number((originLoad.bytes / 1e6).toFixed(1)),
    "processor ms a request": Object.entries(cdn.cpuMicros())
      .map(([program, micros]) => `${program} ${((micros - (before[program] ?? 0)) / 1_000 / requests).toFixed(1)}`)
      .join(", "),
    wrong,
  };
  return { compared: [...figuresOf(times), originLoad.requests], row };
}

function printTables(results: ReadonlyMap<string, Result>): void {
  const table = (rowOf: (result: Result) => object): void =>
    console.table(Object.fromEntries([...results].map(([name, result]) => [name, rowOf(result)])));
  const rival = results.get(RIVAL)?.compared ?? [];
  table(({ row }) => row);
  console.log(`As ratios to ${RIVAL}:`);
  table(({ compared }) => {
    const [mean, median, p95, requests] = compared.map((value, at) => Number((value / (rival[at] ?? 0)).toFixed(2)));
    return { mean, median, p95, "origin requests": requests };
  });
}

async function race({ description, layout, starters }: LineUp): Promise<void> {
  const { steps } = generatedVisits(visits, WORLDWIDE, seed, APART_SECONDS, layout);
  const colos = [...new Set(steps.map(({ colo }) => colo))];
  const cdns = new Map<string, Contestant>();
  console.log(description);
  console.log(`${steps.length} page views at emulated distances. A view's times are mean / median / p95, in ms.`);
  try {
    for (const [name, start] of Object.entries(starters)) cdns.set(name, await start({ nginx, colos, placement }));
    await Promise.all([...cdns.values()].flatMap((cdn) => colos.map((colo) => load(cdn, colo, "/before-the-visits"))));
    const results = [...cdns].map(async ([name, cdn], index) => {
      await setTimeout(SETTLE_MILLIS + index * STAGGER_MILLIS);
      return [name, await play(cdn, steps)] as const;
    });
    printTables(new Map(await Promise.all(results)));
    console.log(`The machine's load was ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores.`);
  } finally {
    await Promise.all([...cdns.values()].map((cdn) => cdn.stop()));
  }
}

for (const lineUp of races) await race(await lineUp());
