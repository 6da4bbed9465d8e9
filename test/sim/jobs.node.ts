// The process behind a `Runner` (runner.node.ts). It takes one job at a time: a range of seeds, or every order of a small
// case. A job with a mutant names the check that must catch it, and ignores all other findings.

import { simulatorWith } from "./bundle.node.ts";
import type { SmallCase } from "./cases.ts";
import { addCounts, type EdgeCounts } from "./checks/copies.ts";
import type { Family } from "./families.ts";
import { type Check, type Finding, firstOf } from "./findings.ts";

/** A mutant by name, and the only check whose findings count. */
export interface Hunt {
  readonly name: string;
  readonly check: Check;
}

/** Seeds `from` up to but not including `to`. */
export interface Batch {
  readonly from: number;
  readonly to: number;
  /** The family of all seeds. Without it, each seed has its own. */
  readonly family?: Family | undefined;
}

/** A message to this process. Its result is an `Outcome` for a batch, and an `Exploration` for a case. */
export type Job = { readonly mutant: Hunt | undefined } & (
  | { readonly kind: "seeds"; readonly batch: Batch }
  | { readonly kind: "orders"; readonly small: SmallCase }
);

/** The result of a batch. `failed` is its first seed with a finding. */
export interface Outcome {
  readonly runs: number;
  readonly events: number;
  readonly requests: number;
  readonly purges: number;
  readonly edge: Partial<EdgeCounts>;
  readonly failed: (Finding & { readonly seed: number }) | undefined;
}

/** Precedes each seed of a batch, so that the runner can name a seed that never ends. */
export interface SeedBegins {
  readonly begins: number;
}

process.on("message", async (job: Job) => {
  if (job.kind === "seeds") process.send?.(await runSeeds(job.batch, job.mutant));
  else process.send?.(await (await simulatorWith(job.mutant?.name)).exploreCase(job.small, job.mutant?.check));
});

/** Stops at the first seed that finds something. */
async function runSeeds({ from, to, family }: Batch, mutant: Hunt | undefined): Promise<Outcome> {
  const { planOf, simulate } = await simulatorWith(mutant?.name);
  const sums = { runs: 0, events: 0, requests: 0, purges: 0, edge: {} };
  for (let seed = from; seed < to; seed++) {
    await new Promise((sent) => process.send?.({ begins: seed } satisfies SeedBegins, sent));
    const { findings, events, requests, purges, edge } = await simulate(planOf(seed, family));
    sums.runs++;
    sums.events += events;
    sums.requests += requests;
    sums.purges += purges;
    sums.edge = addCounts(sums.edge, edge);
    const found = firstOf(findings, mutant?.check);
    if (found !== undefined) return { ...sums, failed: { ...found, seed } };
  }
  return { ...sums, failed: undefined };
}
