// `npm run bench -- race`: whole pages through the local run, through tiers of real nginx, and without a CDN. Distances are
// emulated. The first phase begins with empty caches, as after a build. Further visits then fill the caches, and the
// second phase is warm. All get the same visits during the same minutes, so all meet the same load.
// The main figure is a view's time by the clock, which has every wait, and two cores' work for all data centres.
// An error status or a wrong body fails the run. If a contestant does not cache what it should, no table is printed.

import { availableParallelism, loadavg } from "node:os";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { WORLDWIDE } from "./log/audience.node.ts";
import type { Step } from "./log/traffic.ts";
import { NGINX } from "./nginx.node.ts";
import { checkoutAt, readOptions, wholeNumber } from "./options.node.ts";
import { generatedVisits, listOf, PAGES } from "./pages/generated-site.ts";
import { load, uncached, view } from "./race/browser.node.ts";
import type { Contestant } from "./race/contestants.node.ts";
import { LINE_UPS, type LineUp } from "./race/line-ups.node.ts";
import { publish } from "./race/published.node.ts";
import { type Played, printPhase } from "./race/tables.node.ts";

const HELP = `Usage: npm run bench -- race [options]

  --visits N      visits of each phase, 1.25 s apart on average; the first third is not counted (120)
  --fill N        visits between the phases, played as fast as possible; 0 omits the warm phase (400)
  --seed N        selects the visits (1)
  --settings A,B  one race for each (static). With a file server: static, for what init writes and for the guide's
                  recipe. With an origin that gives TTLs: default, or fast for sameForAll with warmRegions
  --write         puts the static site's tables into the README and the page of measurements
  --checkout DIR  runs another checkout's Meridian
  --port N        the first port that the local run tries`;

/** Visits are generated 5 s apart, and played so many times faster. */
const [APART_SECONDS, SPEED] = [5, 4];
/** Each CDN begins this much after the one before, so that they do not compute the same view at the same time. */
const STAGGER_MILLIS = 2_000;
/** Time for the regions to find each other. */
const JOIN_MILLIS = 3_000;
/** So many visitors fill the caches at once. */
const FILLING_VISITORS = 12;

function lineUpNamed(name: string): () => LineUp | Promise<LineUp> {
  const lineUp = Object.hasOwn(LINE_UPS, name) ? LINE_UPS[name] : undefined;
  if (lineUp === undefined) throw new Error(`--settings takes one or more of ${Object.keys(LINE_UPS).join(", ")}`);
  return lineUp;
}

const { nginx, visits, fill, seed, races, placement, writes } = readOptions(HELP, () => {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    options: {
      visits: text,
      fill: text,
      seed: text,
      settings: text,
      checkout: text,
      port: text,
      write: { type: "boolean" },
    },
  });
  const { visits = "120", fill = "400", seed = "1", settings = "static", checkout, port } = values;
  if (NGINX === undefined) throw new Error("This benchmark needs nginx.");
  return {
    nginx: NGINX,
    writes: values.write,
    visits: wholeNumber("visits", visits, 2),
    fill: wholeNumber("fill", fill, 0),
    seed: wholeNumber("seed", seed, 0),
    races: settings.split(",").map(lineUpNamed),
    placement: {
      checkout: checkout === undefined ? undefined : checkoutAt(checkout),
      firstPort: port === undefined ? undefined : wholeNumber("port", port, 1_025),
    },
  };
});

const PAGE_PATHS = listOf(PAGES, (page) => `/posts/${page}`);

/** Plays the visits through one CDN, each at its time. */
async function play(cdn: Contestant, steps: readonly Step[], prefetched: readonly string[]): Promise<Played> {
  const origin = Object.assign(cdn.origin.load, { requests: 0, bytes: 0 });
  const before = cdn.cpuMicros();
  if (prefetched.length > 0) await cdn.prefetch(prefetched);
  const views = await Promise.all(steps.map((step) => setTimeout(step.at / SPEED).then(() => view(cdn, step))));
  const micros = Object.entries(cdn.cpuMicros()).map(([program, now]) => [program, now - (before[program] ?? 0)]);
  const counted = views.filter((_, index) => steps[index]?.isCounted);
  return { views, counted, origin: { ...origin }, cpuMicros: Object.fromEntries(micros) };
}

/** Plays the visits without their pauses. */
async function fillCaches(cdn: Contestant, steps: readonly Step[]): Promise<void> {
  const left = steps.values();
  const visitor = async (): Promise<void> => {
    for (const step of left) await view(cdn, step);
  };
  if (cdn.tiersOf("IAD").length > 1) await Promise.all(listOf(FILLING_VISITORS, visitor));
}

async function race({ description, layout, entrants }: LineUp): Promise<void> {
  const [first = [], filling = [], second = []] = [visits, fill, fill && visits].map(
    (count, part) => generatedVisits(count, WORLDWIDE, seed + 1_000 * part, APART_SECONDS, layout).steps,
  );
  const steps = [...first, ...filling, ...second];
  const colos = [...new Set(steps.map(({ colo }) => colo))];
  const paths = [...new Set([...PAGE_PATHS, ...first.flatMap(({ files }) => files.map(({ target }) => target))])];
  const cdns = new Map<string, Contestant>();
  const phase = async (played: readonly Step[], prefetched: readonly string[]): Promise<Map<string, Played>> => {
    const results = [...cdns].map(async ([name, cdn], index) => {
      await setTimeout(JOIN_MILLIS + index * STAGGER_MILLIS);
      return [name, await play(cdn, played, entrants[name]?.prefetches ? prefetched : [])] as const;
    });
    return new Map(await Promise.all(results));
  };
  console.log(`${description}\nDistances are emulated. A view's times are mean / median / p95, in ms.`);
  try {
    for (const [name, { start }] of Object.entries(entrants)) cdns.set(name, await start({ nginx, colos, placement }));
    await Promise.all([...cdns.values()].flatMap((cdn) => colos.map((colo) => load(cdn, colo, "/before-the-visits"))));
    const phases = new Map([["After a build", await phase(first, PAGE_PATHS)]]);
    const machineLoad = loadavg()[0]?.toFixed(1);
    await Promise.all([...cdns.values()].map((cdn) => fillCaches(cdn, filling)));
    if (fill > 0) phases.set("Warm", await phase(second, []));
    for (const [name, cdn] of cdns) {
      const missed = await uncached(cdn, "IAD", paths.filter(entrants[name]?.shouldCache ?? Boolean));
      if (missed.length > 0) throw new Error(`The race is void: ${name} does not cache ${missed.join(", ")}.`);
    }
    for (const [title, results] of phases) if (printPhase(title, results) > 0) process.exitCode = 1;
    if (writes && !process.exitCode) publish(...phases.values());
    console.log(`After the first phase, the machine's load was ${machineLoad} on ${availableParallelism()} cores.`);
  } finally {
    await Promise.all([...cdns.values()].map((cdn) => cdn.stop()));
  }
}

for (const lineUp of races) await race(await lineUp());
