// The kinds of test files. Each kind is a project of vitest (vitest.config.ts), and runs in one lane (lanes.node.ts).
// Invariant: a test file has exactly one kind, so no file runs twice or never.

import { matchesGlob } from "node:path";
import { SLOW_UNITS } from "./slow-units.ts";

/** The files of each kind. A file belongs to the first kind that matches it. */
const PATTERNS = {
  /** One scenario from end to end: the whole CDN with nine regions, as its users see it. */
  first: ["test/scenario/cdn.test.ts"],
  /** Scenarios with the deployed timeouts or with real durations. Other processes on the same cores can fail them. */
  timed: [
    "test/scenario/{alerts,complete,conformance,dashboard-hang,dashboard-live,dashboard-state,deploys,durability,local/chaos,long-lease,region-shards,watch-it-work}.test.ts",
    "test/platform/{doctor,evicted-hubs,fetchers,late-timers}.test.ts",
  ],
  /** With the tests that run wrangler's own build, and the relay as a process. */
  scenario: ["test/scenario/**/*.test.ts", "test/tidy/deploy.test.ts", "test/control-plane/relay/relay.test.ts"],
  platform: ["test/platform/*.test.ts"],
  sites: ["test/sites/*.test.ts"],
  package: ["test/package/*.test.ts"],
  /** Tests that only compute, and for long: the simulator, the script on virtual time, and the largest properties. */
  proof: [
    "test/sim/{simulate,mutants,exhaustive,gossip-scale,idle,quiet-hubs}.test.ts",
    "test/{cost,deployed}/*.test.ts",
    "test/{bench/log/{log,wait},bench/pages/pages,differential/checks,fuzz/fuzz,manual/promises}.test.ts",
    "test/edge/{advice/closed-loop,observe/many-hosts,serve/frameworks,shard/fetch/selection,sharing/{learn,visitors}}.test.ts",
    "test/origin/admission/generated-origins.test.ts",
    "test/control-plane/hub/{folded,lease,speed}.test.ts",
  ],
  /** Slow units that replace globals or measure the heap, and so cannot share a process. */
  "slow-isolated": ["test/edge/{body/body-buffer,serve/serve.worker,store/held-bytes,upstream/reach.worker}.test.ts"],
  /** Units that need a process of their own: they replace globals and leave timers behind. */
  isolated: ["test/**/*.worker.test.ts"],
  "slow-unit": SLOW_UNITS,
  unit: ["test/**/*.test.ts"],
} as const;

export type Kind = keyof typeof PATTERNS;

export const KINDS = Object.keys(PATTERNS) as Kind[];

/** The kinds that `npm test` runs. */
export const QUICK_KINDS: readonly Kind[] = ["unit", "isolated", "first"];

/** The kinds that plain `npx vitest` runs. */
export const UNIT_KINDS: readonly Kind[] = ["unit", "isolated", "slow-unit", "slow-isolated"];

/** The kinds that `npm test` leaves out, by the part of `.ci/run` that runs them. */
export const SLOW_PARTS: Readonly<Record<string, readonly Kind[]>> = {
  proofs: ["slow-unit", "slow-isolated", "proof"],
  timed: ["timed"],
  scenarios: ["scenario", "platform"],
  sites: ["sites", "package"],
};

/** Node compiles a pattern anew for each path, which is slow for the many that name one file. */
const matches = (path: string, pattern: string): boolean =>
  /[*{]/.test(pattern) ? matchesGlob(path, pattern) : path === pattern;

/** Matching globs is slow, and the selection of tests looks up each path many times. */
const knownKinds = new Map<string, Kind | undefined>();

/** The kind of the file at this path from the root; undefined if it is no test file. */
export function kindOf(path: string): Kind | undefined {
  const isOfKind = (kind: Kind): boolean => PATTERNS[kind].some((pattern) => matches(path, pattern));
  if (!knownKinds.has(path)) knownKinds.set(path, path.endsWith(".test.ts") ? KINDS.find(isOfKind) : undefined);
  return knownKinds.get(path);
}

/** The options of vitest that select the files of a kind. */
export const filesOf = (kind: Kind): { name: Kind; include: string[]; exclude: string[] } => ({
  name: kind,
  include: [...PATTERNS[kind]],
  exclude: ["**/node_modules/**", ...KINDS.slice(0, KINDS.indexOf(kind)).flatMap((earlier) => PATTERNS[earlier])],
});

/** The projects that vitest's arguments name. */
export const requestedProjects = (words: readonly string[]): string[] =>
  [...words.join(" ").matchAll(/--project[ =](\S+)/g)].map(([, name = ""]) => name);

/** The units, and the kinds that vitest's arguments name: as a project, or by a path to some of `files`. */
export function requestedKinds(words: readonly string[], files: readonly string[]): Kind[] {
  const projects = requestedProjects(words);
  // A path may end with the line of a test.
  const paths = words.filter((word) => word.includes("/")).map((word) => word.replace(/:\d+$/, ""));
  const ofPaths = files.filter((file) => paths.some((path) => file.includes(path))).map(kindOf);
  return KINDS.filter((kind) => [...UNIT_KINDS, ...projects, ...ofPaths].includes(kind));
}
