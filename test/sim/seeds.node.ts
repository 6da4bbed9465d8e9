// A process that runs seeds, with at most one mutant, and reports the findings of each batch. It takes the next
// batch on request. Modules are loaded once, so it can have only one mutant.

import { enableCompileCache } from "node:module";
import { addCounts, type EdgeCounts } from "./checks/copies.ts";
import type { Family } from "./families.ts";
import { MUTANTS } from "./mutants.ts";
import { install } from "./mutate.node.ts";

/** Seeds `from` up to but not including `to`. */
export interface Batch {
  readonly from: number;
  readonly to: number;
  /** The family of all seeds. Without it, each seed has its own. */
  readonly family?: Family | undefined;
}

/** The result of a batch. `failed` is its first seed with a finding. */
export interface Outcome {
  readonly runs: number;
  readonly events: number;
  readonly requests: number;
  readonly purges: number;
  readonly edge: Partial<EdgeCounts>;
  readonly failed: { readonly seed: number; readonly check: string; readonly detail: string } | undefined;
}

const [name] = process.argv.slice(2);
if (name !== undefined) {
  const mutant = MUTANTS.find((one) => one.name === name);
  if (mutant === undefined) throw new Error(`no mutant is called ${name}`);
  install(mutant);
}

// Compiling the product takes longer than most searches for a mutant.
enableCompileCache();
// Imported only now, so that the loaded modules contain the mutant.
const { planOf } = await import("./families.ts");
const { simulate } = await import("./world.ts");

process.on("message", (batch: Batch) => {
  void run(batch).then((outcome) => process.send?.(outcome));
});

/** Stops at the first seed that finds something. */
async function run({ from, to, family }: Batch): Promise<Outcome> {
  const sums = { runs: 0, events: 0, requests: 0, purges: 0, edge: {} };
  for (let seed = from; seed < to; seed++) {
    const { findings, events, requests, purges, edge } = await simulate(planOf(seed, family));
    sums.runs++;
    sums.events += events;
    sums.requests += requests;
    sums.purges += purges;
    sums.edge = addCounts(sums.edge, edge);
    const [first] = findings;
    if (first !== undefined) return { ...sums, failed: { seed, check: first.check, detail: first.detail } };
  }
  return { ...sums, failed: undefined };
}
