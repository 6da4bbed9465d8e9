// The kinds of tests. `npm test` runs `unit`, `isolated` and `first`. `npm run test:rest` runs the others at
// the same time (rest.node.ts), except for `sites` and `package`: `npm run test:sites`, `npm run test:package`.

import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

const root = fileURLToPath(new URL("..", import.meta.url));

/**
 * Files that get a process of their own. Tests of the Worker's shells replace globals and leave timers behind, and the
 * other two measure the heap. All other units share processes, but no modules (fresh-modules.ts).
 */
const ISOLATED = ["test/**/*.worker.test.ts", "test/**/{held-bytes,spool}.test.ts"];
/** The simulator with all its seeds, mutants and orders, and the cost table. This takes minutes on every core. */
const PROOFS = ["test/sim/{simulate,mutants,exhaustive,gossip-scale}.test.ts", "test/cost/current.test.ts"];
/** One scenario from end to end: the whole CDN with nine regions, as its users see it. */
const FIRST = ["test/scenario/cdn.test.ts"];
/** Waits for Prometheus most of the time, so it may run beside another scenario. */
const ALERTS = ["test/scenario/alerts.test.ts"];
const SCENARIOS = ["test/scenario/**/*.test.ts"];
const NO_UNITS = [...SCENARIOS, ...PROOFS, "test/{platform,sites,package}/**"];

/** Properties with thousands of cases take seconds on two busy cores. The timeout is not an assertion. */
const units = { environment: "node", testTimeout: 30_000 } as const;

/**
 * Real processes and sockets: one file at a time, because they share the machine's cores. A poll may last almost as
 * long as its test, instead of a second: how soon a condition is met depends on the machine's load.
 */
const processes = {
  environment: "node",
  fileParallelism: false,
  testTimeout: 60_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 50_000 } },
} as const;

export default defineConfig({
  root,
  test: {
    // Includes the core that vitest would reserve for itself, which needs almost none of it.
    maxWorkers: "100%",
    globalSetup: ["test/fixtures/bundle-once.node.ts"],
    silent: "passed-only",
    // Its advice is to give up the isolation that is chosen above.
    experimental: { diagnostics: false },
    // The long runs show their progress file by file. `npm test` lists only failures (package.json).
    reporters: ["default", `${root}test/closing-line.ts`],
    projects: [
      {
        root,
        test: {
          name: "unit",
          include: ["test/**/*.test.ts"],
          exclude: [...NO_UNITS, ...ISOLATED],
          // A process for each file would start Node and load the packages hundreds of times.
          isolate: false,
          setupFiles: ["test/fresh-modules.ts"],
          ...units,
        },
      },
      { root, test: { name: "isolated", include: ISOLATED, exclude: NO_UNITS, ...units } },
      {
        root,
        test: {
          name: "proof",
          include: PROOFS,
          environment: "node",
          // The work is fixed, and how long it takes depends on the machine's load. `.ci/run` limits the whole run.
          testTimeout: 0,
          sequence: { groupOrder: 1 },
        },
      },
      { root, test: { name: "first", include: FIRST, ...processes, sequence: { groupOrder: 2 } } },
      {
        root,
        test: {
          name: "scenario",
          include: SCENARIOS,
          exclude: [...FIRST, ...ALERTS],
          ...processes,
          sequence: { groupOrder: 3 },
        },
      },
      {
        root,
        test: { name: "platform", include: ["test/platform/*.test.ts"], ...processes, sequence: { groupOrder: 7 } },
      },
      { root, test: { name: "alerts", include: ALERTS, ...processes, sequence: { groupOrder: 4 } } },
      {
        root,
        test: {
          name: "sites",
          include: ["test/sites/*.test.ts"],
          ...processes,
          // Hooks and tests build real applications.
          testTimeout: 600_000,
          hookTimeout: 600_000,
          sequence: { groupOrder: 5 },
        },
      },
      {
        root,
        test: {
          name: "package",
          include: ["test/package/*.test.ts"],
          ...processes,
          // Hooks install the package.
          testTimeout: 600_000,
          hookTimeout: 900_000,
          sequence: { groupOrder: 6 },
        },
      },
    ],
  },
});
