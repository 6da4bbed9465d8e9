// The regions' script without one safety mechanism: a copy of the source tree with a mutant of the simulator
// (test/sim/mutants.ts), which the launcher bundles. The launcher itself is unchanged, and production contains nothing
// of this.

import { cp, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Mutant } from "../../sim/mutants.ts";
import { mutatedFile } from "../../sim/mutate.node.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const ENTRY = "test/scenario/soak/forgetful.worker.ts";

/** The entry that the launcher bundles for a soak without a mutant. */
export const SOAK_ENTRY = join(ROOT, ENTRY);

export interface MutatedTree {
  /** The entry that the launcher bundles. */
  readonly workerEntry: string;
  remove(): Promise<void>;
}

/** Copies the tree, with `mutant` in it. Throws unless exactly one tag has its name. */
export async function mutatedTree(mutant: Mutant): Promise<MutatedTree> {
  const folder = await mkdtemp(join(tmpdir(), "meridian-mutant-"));
  for (const part of ["edge", "origin", "control-plane", "config", ENTRY]) {
    await cp(join(ROOT, part), join(folder, part), { recursive: true });
  }
  await symlink(join(ROOT, "node_modules"), join(folder, "node_modules"));
  const { file, source } = mutatedFile(mutant);
  await writeFile(join(folder, file), source);
  const workerEntry = join(folder, ENTRY);
  return { workerEntry, remove: () => rm(folder, { recursive: true, force: true }) };
}
