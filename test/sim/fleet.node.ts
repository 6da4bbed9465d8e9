// Runs seeds in processes, one per core, and collects the findings. Each mutant gets seeds until it is caught or
// its allowance is used up.

import { availableParallelism } from "node:os";
import { addCounts } from "./checks/copies.ts";
import type { Family } from "./families.ts";
import type { Mutant } from "./mutants.ts";
import type { Batch, Outcome } from "./seeds.node.ts";
import { startProcess } from "./start-process.node.ts";

/** The result of a search. */
export interface Search {
  readonly runs: number;
  readonly events: number;
  readonly requests: number;
  readonly purges: number;
  readonly edge: Outcome["edge"];
  readonly failed: NonNullable<Outcome["failed"]> | undefined;
}

export const cores = (): number => availableParallelism();

/** The number of seeds that a process takes at a time: small enough to show progress, large enough to cost nothing. */
const BATCH = 25;

/**
 * Runs `count` seeds from `first` in `processes` processes, and stops at the first finding. A mutant's seeds are of its
 * family.
 */
export async function search(
  first: number,
  count: number,
  mutant: Mutant | undefined,
  processes = cores(),
  progress: (soFar: Search) => void = () => undefined,
  family: Family | undefined = mutant && (mutant.family ?? "mixed"),
): Promise<Search> {
  let next = first;
  let soFar: Search = { runs: 0, events: 0, requests: 0, purges: 0, edge: {}, failed: undefined };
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
    progress(soFar);
  };
  await Promise.all(Array.from({ length: processes }, () => work(mutant, take, took)));
  return soFar;
}

/** Uses one process until no batch is left. Rejects if it fails, for example because a mutant's tag is missing. */
function work(
  mutant: Mutant | undefined,
  take: () => Batch | undefined,
  took: (outcome: Outcome) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const worker = startProcess(new URL("./seeds.node.ts", import.meta.url), mutant ? [mutant.name] : [], reject);
    const go = (): void => {
      const batch = take();
      if (batch !== undefined) return void worker.send(batch);
      worker.on("exit", () => resolve());
      worker.disconnect();
    };
    worker.on("message", (outcome: Outcome) => {
      took(outcome);
      go();
    });
    go();
  });
}
