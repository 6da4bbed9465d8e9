// The second run of the stories that use `worldOfRun`, with a new isolate of the edge for each request. A deployment has
// many short-lived isolates, so a promise that rests on one isolate's memory fails here.
// Invariant: imports select the stories, so a new one takes part without being listed.

import type { SourceFile } from "../tidy/source-tree.ts";
import { type Gate, MUTANT_TESTS } from "./gates.ts";
import { kindOf } from "./kinds.ts";
import { withImporters } from "./selection.ts";

/** The name of vitest's project. */
export const SECOND_RUN = "new-isolates";

/** The test files that use `worldOfRun`, also through other files. `tree` has the TypeScript files. */
export const storiesIn = (tree: readonly SourceFile[]): string[] =>
  [...withImporters(["test/deployed/world-of-run.ts"], tree)].filter((path) => kindOf(path) !== undefined).sort();

/** The gate that plays a story again. The gate for changes has five minutes for this, so move the excess to the other. */
export const secondGateOf = (path: string): Gate => (MUTANT_TESTS.includes(path) ? "release" : "change");
