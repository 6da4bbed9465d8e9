// The two gates of CI. `.ci/run` guards each change, and `.ci/run release` runs all other tests. Those take long and
// seldom fail. Invariant: every test file is in exactly one gate. Both gates then repeat a few on other runtimes,
// and the stories of second-run.ts with new isolates.

import { type Kind, kindOf, QUICK_KINDS, SLOW_PARTS } from "./kinds.ts";

export const GATES = ["change", "release"] as const;
export type Gate = (typeof GATES)[number];

/** The tests that run mutants: those for safety, and those for speed and load. */
export const MUTANT_TESTS: readonly string[] = [
  "test/sim/mutants.test.ts",
  "test/deployed/mechanisms.test.ts",
  "test/deployed/page-gate.test.ts",
  "test/deployed/replicas.test.ts",
  "test/deployed/warming.test.ts",
];

const KINDS_FOR_RELEASES: readonly Kind[] = ["timed", "sites", "package"];

/** The files of those kinds that guard each change all the same. */
export const FOR_EACH_CHANGE: readonly string[] = [
  "test/scenario/complete.test.ts",
  "test/scenario/conformance.test.ts",
  "test/scenario/durability.test.ts",
  "test/package/first-deployment.test.ts",
  "test/package/install.test.ts",
  "test/package/tutorial.test.ts",
  "test/sites/next.test.ts",
  "test/sites/wordpress-alone.test.ts",
];

const CLOCK_TESTS = [
  "test/platform/autogates.test.ts",
  "test/platform/clock.test.ts",
  "test/platform/late-timers.test.ts",
  "test/platform/local-clock.test.ts",
];

/** The files that `.ci/run` repeats with workerd's autogates or with its newest release, by their name for `test:rest`. */
export const REPEATED_TESTS: Readonly<Record<string, readonly string[]>> = {
  clock: CLOCK_TESTS,
  // These depend most on workerd's timers, streams and zlib. `downloads`, `memory` and `store` would take too long.
  runtime: [
    ...CLOCK_TESTS,
    "test/platform/catch-up.test.ts",
    "test/platform/coders.test.ts",
    "test/platform/compression.test.ts",
    "test/platform/fetchers.test.ts",
    "test/platform/own-code.test.ts",
    "test/platform/scenarios.test.ts",
    "test/scenario/abandoned.test.ts",
    "test/scenario/large-objects.test.ts",
    "test/scenario/origin-failures.test.ts",
    "test/scenario/own-code.test.ts",
    "test/scenario/uploads.test.ts",
  ],
  compatibility: ["test/platform/autogates.test.ts", "test/platform/scenarios.test.ts"],
};

function gateOf(path: string, kind: Kind): Gate {
  const isRare = MUTANT_TESTS.includes(path) || KINDS_FOR_RELEASES.includes(kind);
  return isRare && !FOR_EACH_CHANGE.includes(path) ? "release" : "change";
}

/** The test files among these paths that a gate runs after `npm test`, or that a part of `SLOW_PARTS` has. */
export const slowFilesOf = (name: string, paths: readonly string[]): string[] =>
  paths.filter((path) => {
    const kind = kindOf(path);
    if (kind === undefined || QUICK_KINDS.includes(kind)) return false;
    return gateOf(path, kind) === name || SLOW_PARTS[name]?.includes(kind);
  });

/** Whether the first failure ends a run. That holds in CI, unless KEEP_GOING requests all failures. */
export const STOPS_AT_FAILURE: boolean = process.env.CI !== undefined && process.env.KEEP_GOING === undefined;
