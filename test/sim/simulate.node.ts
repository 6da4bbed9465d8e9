// The simulator on the command line: `npm run simulate -- --seeds 1000000`. It runs seeds on all cores, shows progress,
// and stops at the first finding, which it shortens as far as possible and prints. A wrong option ends it with exit
// code 2, before any seed runs.

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { simulatorWith } from "./bundle.node.ts";
import { catchMutant, recordedSeeds, recordSeeds } from "./catching-seeds.node.ts";
import { FAMILIES, type Family } from "./families.ts";
import { firstOf } from "./findings.ts";
import { search } from "./fleet.node.ts";
import type { Outcome } from "./jobs.node.ts";
import { MUTANTS, type Mutant } from "./mutants.ts";
import { Runner, SEED_LIMIT_SECONDS } from "./runner.node.ts";
import { shrink, stepTold } from "./shrink.ts";

const USAGE = `Usage: npm run simulate -- [options]

  --seeds N        run this many seeds (10000)
  --first N        begin with this seed (1)
  --seed N         print one run
  --family NAME    take all seeds from one family
  --mutant NAME    remove a safety mechanism; --mutant list lists them
  --mutants        try each mutant as the test does, and record the seeds that catch them
  --processes N    run this many processes (one for each core)
  --limit SECONDS  the real time after which a seed counts as endless (${SEED_LIMIT_SECONDS})`;

const OPTIONS = {
  seeds: { type: "string" },
  first: { type: "string", default: "1" },
  seed: { type: "string" },
  processes: { type: "string", default: `${availableParallelism()}` },
  limit: { type: "string", default: `${SEED_LIMIT_SECONDS}` },
  family: { type: "string" },
  mutant: { type: "string" },
  mutants: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
} as const;

function readOptions() {
  try {
    return parseArgs({ options: OPTIONS }).values;
  } catch (error) {
    return refuse(`${(error as Error).message}\n\n${USAGE}`);
  }
}

const number = (text: string, name: string): number => {
  const value = Number(text);
  return Number.isSafeInteger(value) && value >= 0 ? value : refuse(`--${name} takes a whole number, not ${text}`);
};

const values = readOptions();
const mutant = MUTANTS.find(({ name }) => name === values.mutant);
const family = FAMILIES.find((name) => name === values.family) ?? (mutant && (mutant.family ?? "mixed"));
const first = number(values.first, "first");
const processes = Math.max(1, number(values.processes, "processes"));
const limitSeconds = number(values.limit, "limit");

if (values.help) console.log(USAGE);
else if (values.mutant === "list") for (const { name, breaks } of MUTANTS) console.log(`${name.padEnd(32)} ${breaks}`);
else if (values.mutants) await tryAll();
else if (values.mutant !== undefined && mutant === undefined)
  refuse(`No mutant is called ${values.mutant}: see --mutant list.`);
else if (values.family !== undefined && values.family !== family) refuse(`Families are ${FAMILIES.join(", ")}.`);
else if (values.seed !== undefined) await printIfItEnds(number(values.seed, "seed"), mutant, family);
else await searchSeeds(number(values.seeds ?? "10000", "seeds"), mutant, family);

function refuse(why: string): never {
  console.error(why);
  process.exit(2);
}

async function searchSeeds(count: number, of: Mutant | undefined, from: Family | undefined): Promise<void> {
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1_000;
  console.log(
    `${count} seeds from ${first} in ${processes} processes${of === undefined ? "" : `, where ${of.breaks}`}`,
  );
  let toldAt = 0;
  const progress = ({ runs, requests, purges }: { runs: number; requests: number; purges: number }): void => {
    if (seconds() - toldAt < 5) return;
    toldAt = seconds();
    const left = Math.round(((count - runs) * seconds()) / runs);
    const estimate = `${Math.round(runs / seconds())} a second, about ${left} s left`;
    console.log(`  ${runs} of ${count} runs, ${estimate}; ${requests} requests, ${purges} purges`);
  };
  const { failed, runs, events, requests, purges, edge } = await search(first, count, {
    processes,
    family: from,
    mutant: of,
    limitSeconds,
    progress,
  });
  const sums = `${runs} runs, ${events} events, ${requests} requests, ${purges} purges, ${seconds().toFixed(1)} s`;
  if (failed === undefined) {
    console.log(`Nothing found: ${sums}.`);
    console.log(
      `At the edge: ${Object.entries(edge)
        .map(([how, responses]) => `${responses} ${how}`)
        .join(", ")}.`,
    );
    return;
  }
  if (failed.check === "never-ends") {
    nameEndless(failed);
    return;
  }
  console.log(`Seed ${failed.seed} breaks a promise (${sums}). Looking for the shortest run that does ...`);
  // The seed may find nothing by itself, if its failure needs what earlier runs left in the process.
  console.log(`${failed.check}: ${failed.detail}`);
  process.exitCode = 1;
  await print(failed.seed, of, from);
}

/** An endless seed has no trace: running it in this process would hang the command. */
function nameEndless({ seed, detail }: NonNullable<Outcome["failed"]>): void {
  console.log(`Seed ${seed} does not end: ${detail}.`);
  process.exitCode = 1;
}

async function printIfItEnds(seed: number, of: Mutant | undefined, from: Family | undefined): Promise<void> {
  const { failed } = await search(seed, 1, { processes: 1, family: from, mutant: of, limitSeconds });
  if (failed?.check === "never-ends") nameEndless(failed);
  else await print(seed, of, from);
}

/** Runs one seed. A failure is reduced to as few steps as possible. */
async function print(seed: number, of: Mutant | undefined, from: Family | undefined): Promise<void> {
  // The modules, unlike the bundle, name their files in the stack of an error.
  const { planOf, simulate } = await (of === undefined ? import("./simulator.ts") : simulatorWith(of.name));
  const plan = planOf(seed, from);
  const whole = await simulate(plan, true);
  const found = firstOf(whole.findings, of?.check);
  if (found === undefined) {
    console.log(whole.story.join("\n"));
    console.log(`Seed ${seed} finds nothing: ${whole.events} events.`);
    return;
  }
  const shortest = await shrink(plan, found.check, simulate);
  const { steps, ...world } = shortest.plan;
  console.log(`\nThe world:\n  ${JSON.stringify(world)}`);
  console.log(`What is done to it, in milliseconds of true time (${steps.length} of ${plan.steps.length} steps):`);
  for (const step of steps) console.log(`  ${stepTold(step)}`);
  console.log("What happens:");
  // Output after the first finding is seldom useful.
  const end = shortest.result.story.findIndex((line) => line.includes(`!! ${found.check}`));
  console.log(shortest.result.story.slice(0, end + 1).join("\n"));
  const { check, detail } = firstOf(shortest.result.findings, found.check) ?? found;
  console.log(`\nSeed ${seed} breaks ${check}: ${detail}`);
  const options = [from === undefined ? "" : ` --family ${from}`, of === undefined ? "" : ` --mutant ${of.name}`];
  console.log(`Again: npm run simulate -- --seed ${seed}${options.join("")}`);
  process.exitCode = 1;
}

async function tryAll(): Promise<void> {
  const runner = new Runner(limitSeconds);
  const before = recordedSeeds();
  const seeds: Record<string, number> = {};
  for (const one of MUTANTS.filter(({ caughtWithin }) => caughtWithin > 0)) {
    const found = await catchMutant(runner, one, before[one.name]);
    const what = found === undefined ? `NOT CAUGHT in ${one.caughtWithin} seeds` : `seed ${found.seed}`;
    console.log(`${one.name.padEnd(42)} ${(one.family ?? "mixed").padEnd(20)} ${one.check.padEnd(24)} ${what}`);
    if (found === undefined) process.exitCode = 1;
    else if (found.check === "never-ends") nameEndless(found);
    else seeds[one.name] = found.seed;
  }
  runner.close();
  recordSeeds(seeds);
}
