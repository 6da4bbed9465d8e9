// The order in which the files of a group start. Vitest goes by a file's size, which says little about its duration.
// A long file that starts last leaves the other cores idle until it ends.

import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { kindOf } from "./kinds.ts";

/** The files that take much longer than others of their kind, in the order in which they start. CI prints candidates. */
export const LONG_FILES: readonly string[] = [
  "test/scenario/cdn.test.ts",
  "test/sim/simulate.test.ts",
  "test/sim/mutants.test.ts",
  "test/sim/exhaustive.test.ts",
  "test/deployed/ways.test.ts",
  "test/deployed/mechanisms.test.ts",
  "test/cost/current.test.ts",
  "test/scenario/memory.test.ts",
  "test/platform/downloads.test.ts",
  "test/package/install.test.ts",
  "test/sites/next.test.ts",
  "test/package/guide.test.ts",
  "test/package/first-deployment.test.ts",
  "test/package/trial.test.ts",
  "test/package/new-trial.test.ts",
  "test/package/tasks.test.ts",
  "test/sites/sveltekit.test.ts",
  "test/package/failed-deployment.test.ts",
  "test/package/libraries.test.ts",
  "test/sites/wordpress.test.ts",
  "test/sites/wordpress-alone.test.ts",
  "test/sites/nginx.test.ts",
  "test/sites/react-router.test.ts",
  "test/sites/wordpress-plugin.test.ts",
  "test/package/tutorial.test.ts",
  "test/package/examples.test.ts",
  "test/package/edits.test.ts",
  "test/sites/django.test.ts",
  "test/sites/tiddlywiki.test.ts",
  "test/sites/socket-io.test.ts",
  "test/sites/express.test.ts",
];

/** Sites and the package come after the scenarios, which find most bugs sooner. */
const stageOf = (path: string): number => (kindOf(path) === "sites" || kindOf(path) === "package" ? 1 : 0);

const rankOf = (path: string): number => (LONG_FILES.includes(path) ? LONG_FILES.indexOf(path) : LONG_FILES.length);

/** Compares two test files by their paths from the root. Zero leaves them in vitest's order. */
export const byStart = (one: string, other: string): number =>
  stageOf(one) - stageOf(other) || rankOf(one) - rankOf(other);

/** Vitest divides the sorted files into its groups afterwards, and keeps their order within each. */
export class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const pathOf = ({ moduleId }: TestSpecification): string => relative(this.ctx.config.root, moduleId);
    return (await super.sort(files)).sort((one, other) => byStart(pathOf(one), pathOf(other)));
  }
}
