// One file of the production code with one mutant in it, for a run with real processes. Nothing on disk changes.

import type { Mutation } from "./mutants.ts";
import { mutated } from "./mutate.ts";
import { sourceOf, tagOf } from "./tags.node.ts";

/** The file of `mutant`, and its text with the mutant in it. Throws unless exactly one tag has the mutant's name. */
export function mutatedFile(mutant: Mutation): { readonly file: string; readonly source: string } {
  const tag = tagOf(mutant.name);
  return { file: tag.file, source: mutated(sourceOf(tag.file), tag, mutant.change) };
}
