// Runs seeds in several processes, and adds up their results. All of them stop at the first finding, and the one with
// the lowest seed is reported.

import { addCounts } from "./checks/copies.ts";
import type { Family } from "./families.ts";
import type { Batch, Hunt, Outcome } from "./jobs.node.ts";
import { Runner } from "./runner.node.ts";

/** How a search runs. */
export interface SearchOptions {
  readonly processes: number;
  /** The family of all seeds. Without it, each seed has its own. */
  readonly family?: Family | undefined;
  readonly mutant?: Hunt | undefined;
  /** The real time that one seed may take; `SEED_LIMIT_SECONDS` if absent. */
  readonly limitSeconds?: number;
  readonly progress?: (soFar: Outcome) => void;
}

/** The number of seeds that a process takes at a time: small enough to show progress, large enough to cost nothing. */
const BATCH = 25;

/** Runs `count` seeds from `first`. Rejects if a process crashes. */
export async function search(first: number, count: number, options: SearchOptions): Promise<Outcome> {
  const { processes, family, mutant, limitSeconds, progress } = options;
  let next = first;
  let soFar: Outcome = { runs: 0, events: 0, requests: 0, purges: 0, edge: {}, failed: undefined };
  const take = (): Batch | undefined => {
    if (soFar.failed !== undefined || next >= first + count) return undefined;
    const from = next;
    next = Math.min(first + count, from + BATCH);
    return { from, to: next, family };
  };
  const took = (outcome: Outcome): void => {
    const earlier =
      soFar.failed !== undefined && (outcome.failed?.seed ?? Number.POSITIVE_INFINITY) > soFar.failed.seed;
    soFar = {
      runs: soFar.runs + outcome.runs,
      events: soFar.events + outcome.events,
      requests: soFar.requests + outcome.requests,
      purges: soFar.purges + outcome.purges,
      edge: addCounts(soFar.edge, outcome.edge),
      failed: earlier ? soFar.failed : (outcome.failed ?? soFar.failed),
    };
    progress?.(soFar);
  };
  const work = async (): Promise<void> => {
    const runner = new Runner(limitSeconds);
    for (let batch = take(); batch !== undefined; batch = take()) took(await runner.seeds(batch, mutant));
    runner.close();
  };
  await Promise.all(Array.from({ length: processes }, work));
  return soFar;
}
