// How each kind of test runs. run/kinds.ts says which files have which kind.

import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig, type TestProjectInlineConfiguration, type ViteUserConfig } from "vitest/config";
import { STOPS_AT_FAILURE } from "./run/gates.ts";
import { filesOf, KINDS, type Kind } from "./run/kinds.ts";
import { LongFilesFirst } from "./run/order.ts";
import { SECOND_RUN } from "./run/second-run.ts";

const root = fileURLToPath(new URL("..", import.meta.url));

/** A test of seconds takes ten times as long on a busy machine. These timeouts only end a hang. */
const units = { testTimeout: 180_000, hookTimeout: 180_000, expect: { poll: { timeout: 100_000 } } } as const;

/** A process for each file would start Node and load the packages hundreds of times. */
const sharingProcesses = {
  ...units,
  isolate: false,
  setupFiles: ["test/fresh-modules.ts", "test/run/temporary-folder.ts", "test/run/seed.ts"],
};

/**
 * Real processes and sockets. A poll may last almost as long as its test, instead of a second: how soon a condition is
 * met depends on the machine's load. These tests wait so often that two more files fit than there are cores. A file can
 * take a gigabyte of memory, so few run at once on a large machine too.
 */
const processes = {
  maxWorkers: Math.min(availableParallelism(), 3) + 2,
  testTimeout: 120_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 100_000 } },
} as const;

/** Hooks and tests install the package, or build real applications. */
const builds = { ...processes, testTimeout: 600_000, hookTimeout: 900_000 } as const;

/** The work is fixed, and how long it takes depends on the machine's load. `.ci/run` limits the whole run. */
const proofs = { testTimeout: 0, hookTimeout: 0, setupFiles: ["test/run/seed.ts"] };

/** Projects with the same `groupOrder` share the workers. A later group begins when the one before has ended. */
const project = (
  kind: Kind,
  groupOrder: number,
  options: TestProjectInlineConfiguration["test"],
): TestProjectInlineConfiguration => ({ root, test: { ...filesOf(kind), sequence: { groupOrder }, ...options } });

/** The second run is no kind, because its files already have one. deployed/world-of-run.ts reads the variable. */
const secondRun = (stories: readonly string[]): TestProjectInlineConfiguration => ({
  root,
  test: {
    ...proofs,
    name: SECOND_RUN,
    include: [...stories],
    sequence: { groupOrder: 2 },
    env: { MERIDIAN_TEST_NEW_ISOLATES: "1" },
  },
});

/** The configuration for these kinds of tests, and for the second run of these stories. */
export const configFor = (kinds: readonly Kind[], stories: readonly string[] = []): ViteUserConfig =>
  defineConfig({
    root,
    test: {
      // Includes the core that vitest would reserve for itself, which needs almost none of it.
      maxWorkers: "100%",
      bail: STOPS_AT_FAILURE ? 1 : 0,
      sequence: { sequencer: LongFilesFirst },
      globalSetup: ["test/fixtures/bundle-once.node.ts"],
      silent: "passed-only",
      fsModuleCache: true,
      // Its advice is to give up the isolation that is chosen below.
      experimental: { diagnostics: false },
      // The long runs show their progress file by file. `npm test` lists only failures (package.json).
      reporters: ["default", `${root}test/closing-line.ts`],
      projects: [
        project("unit", 0, sharingProcesses),
        project("slow-unit", 0, sharingProcesses),
        project("isolated", 0, { ...units, setupFiles: ["test/run/seed.ts"] }),
        project("slow-isolated", 0, { ...units, setupFiles: ["test/run/seed.ts"] }),
        project("first", 0, { ...processes, maxWorkers: undefined }),
        project("proof", 2, proofs),
        project("timed", 3, { ...processes, maxWorkers: 1 }),
        project("scenario", 4, processes),
        project("platform", 4, processes),
        project("sites", 4, builds),
        project("package", 4, { ...builds, globalSetup: ["test/package/install-once.node.ts"] }),
      ]
        .filter(({ test }) => kinds.some((kind) => kind === test?.name))
        .concat(stories.length > 0 ? [secondRun(stories)] : []),
    },
  });

export default configFor(KINDS);
