// The seed that last caught each mutant (catching-seeds.json). It is only a short cut: seeds change their meaning with the
// plans and the product, so a mutant that its seed no longer catches is searched for again.

import { readFileSync, writeFileSync } from "node:fs";
import type { Outcome } from "./jobs.node.ts";
import type { Mutant } from "./mutants.ts";
import type { Runner } from "./runner.node.ts";

const FILE = new URL("./catching-seeds.json", import.meta.url);

/** The recorded seeds, by the names of their mutants. */
export const recordedSeeds = (): Readonly<Record<string, number>> => JSON.parse(readFileSync(FILE, "utf8"));

/** Replaces the recorded seeds. */
export function recordSeeds(seeds: Readonly<Record<string, number>>): void {
  writeFileSync(FILE, `${JSON.stringify(seeds, undefined, 2)}\n`);
}

/** A finding of the mutant's check: at `recorded`, or else at the first of its seeds that has one. */
export async function catchMutant(
  runner: Runner,
  mutant: Mutant,
  recorded: number | undefined,
): Promise<Outcome["failed"]> {
  const { family = "mixed", caughtWithin } = mutant;
  const among = async (from: number, count: number): Promise<Outcome["failed"]> =>
    (await runner.seeds({ from, to: from + count, family }, mutant)).failed;
  return (recorded === undefined ? undefined : await among(recorded, 1)) ?? among(1, caughtWithin);
}
