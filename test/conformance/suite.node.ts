/// <reference path="./http-cache-tests.d.ts" />
// Runs the suite against a CDN of its own: the suite's origin, two regions before it, and the suite's client, which
// sends its requests to the edge of the region that is not the shield's. All over real sockets; everything that was
// started is ended. The suite depends on the package `npm`, which would replace the npm that runs our scripts, so
// package.json overrides it.

import { mkdtemp, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { getResults, runTests } from "http-cache-tests/client/runner.mjs";
import { makeCacheTest } from "http-cache-tests/client/test.mjs";
import groups from "http-cache-tests/tests/index.mjs";
import surrogate from "http-cache-tests/tests/surrogate-control.mjs";
import { validate } from "../../config/schema/validate.ts";
import type { Cluster } from "../../control-plane/local/cluster.node.ts";
import { launch } from "../../control-plane/local/launcher.node.ts";
import { PURGE_LIMITS } from "../../control-plane/purge/limits.ts";
import { NO_TIMEOUTS_SCRIPT } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { CLIENT_REGION, conformanceConfig } from "./configuration.ts";
import { CORRECTED, CORRECTIONS } from "./corrections.ts";
import type { Outcome } from "./score.ts";
import { TARGETED } from "./targeted.ts";

/** The number of concurrent tests. With more, the results would depend on the load of this machine. */
const TOGETHER = 200;
/** The timeout of a run. The suite pauses for three seconds in most tests, and takes a quarter of a minute. */
const DEADLINE_MILLIS = 120_000;
/**
 * The suffix of a test that failed unexpectedly and is repeated with the few others of its kind.
 * The suite counts whole seconds, and with several hundred concurrent tests on a busy machine, one can be late.
 */
const AGAIN = "-again";

export interface SuiteOptions {
  /** The front door's port, or the next one above it whose ports are all free. */
  readonly frontDoor: number;
  /** Runs only this test, and prints everything that its connections transfer. */
  readonly only?: string | undefined;
  /** Whether a test is expected to fail. */
  readonly isExpected: (id: string) => boolean;
}

/** The results of the released suite, of the corrected tests, and of Meridian's own tests of targeted headers. */
export interface SuiteOutcomes {
  readonly released: readonly Outcome[];
  readonly corrected: readonly Outcome[];
  readonly targeted: readonly Outcome[];
}

/** Every test of the suite, except those for browsers only, with its outcome. Rejects if the suite cannot run. */
export async function runSuite(options: SuiteOptions): Promise<SuiteOutcomes> {
  const { only } = options;
  const frontDoor = await freeFrontDoor(options.frontDoor);
  const origin = new Worker(new URL("./origin.node.ts", import.meta.url), { stdout: only === undefined });
  const stateFolder = await mkdtemp(join(tmpdir(), "meridian-conformance-"));
  try {
    const port = await new Promise<number>((resolve, reject) => origin.on("message", resolve).on("error", reject));
    const checked = validate(conformanceConfig(`http://127.0.0.1:${port}`));
    if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
    const launchOptions = {
      frontDoor,
      stateFolder,
      distances: "none",
      workerEntry: NO_TIMEOUTS_SCRIPT,
      waits: "endless",
    } as const;
    const cluster = await launch({ config: checked.config, ...launchOptions });
    try {
      const edge = cluster.edges[CLIENT_REGION];
      if (edge === undefined) throw new Error(`${CLIENT_REGION} has no edge`);
      if (only === undefined) await purgeEverything(cluster);
      return await outcomesAt(edge, options);
    } finally {
      await cluster.stop();
    }
  } finally {
    await origin.terminate();
    await rm(stateFolder, { recursive: true, force: true });
  }
}

/**
 * Every CDN in use has been purged at some time, and that must not change how it caches. The suite's origin sends ages
 * of hours, so this waits until such responses are trusted again.
 */
async function purgeEverything({ control, token }: Cluster): Promise<void> {
  const response = await fetch(`${control}/v1/purges`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ everything: true, wait: "complete" }),
  });
  const receipt = await response.text();
  if (response.status !== 200) throw new Error(`the purge before the suite is not complete: ${receipt}`);
  await sleep(PURGE_LIMITS.otherCacheMillis);
}

async function outcomesAt(edge: string, { only, isExpected }: SuiteOptions): Promise<SuiteOutcomes> {
  const released = [...groups, surrogate];
  const corrected = { id: "corrected", name: "Corrected", tests: correctedTests(released) };
  const targeted = { id: "targeted", name: "Targeted", tests: TARGETED };
  const chosen = [...released, corrected, targeted].map((group: SuiteGroup) => ({
    ...group,
    tests: group.tests.filter(({ id, browser_only }) => browser_only !== true && (only ?? id) === id),
  }));
  for (const { tests } of chosen) for (const test of tests) if (only !== undefined) test.dump = true;
  // The suite modifies its tests, so those that may be repeated are copied first.
  const pristine = structuredClone(chosen.flatMap(({ tests }) => tests));
  // The client that was used for the suite's published results. Unlike the platform's own `fetch`, it changes no
  // headers.
  const fetch = createRequire(import.meta.resolve("http-cache-tests/cli.mjs"))("node-fetch") as unknown;
  await inTime(runTests(chosen, fetch, false, edge, TOGETHER), pristine);
  const surprising = pristine.filter(({ id }) => problemOf(id) !== undefined && !isExpected(id));
  const repeated = surprising.map((test) => ({ ...test, id: test.id + AGAIN }));
  await inTime(Promise.all(repeated.map((test) => makeCacheTest(test))), repeated);

  const again = new Set(surprising.map(({ id }) => id));
  const outcomes = chosen.flatMap(({ id: group, tests }) =>
    tests.map(({ id, kind = "required", depends_on = [] }): Outcome => {
      const problem = problemOf(again.has(id) ? id + AGAIN : id);
      return { id, group, kind, dependsOn: only === undefined ? depends_on : [], problem };
    }),
  );
  const own = new Set([corrected.id, targeted.id]);
  return {
    released: outcomes.filter(({ group }) => !own.has(group)),
    corrected: outcomes.filter(({ group }) => group === corrected.id),
    targeted: outcomes.filter(({ group }) => group === targeted.id),
  };
}

/** The suite's message for a failed test; undefined if it passed. */
function problemOf(id: string): string | undefined {
  const result = getResults()[id] ?? ["Missing", "did not run"];
  return result === true ? undefined : `${result[0]}: ${result[1]}`;
}

/** The suite has no timeout. */
async function inTime(run: Promise<unknown>, tests: readonly SuiteTest[]): Promise<void> {
  const late = sleep(DEADLINE_MILLIS, "late" as const, { ref: false });
  if ((await Promise.race([run, late])) !== "late") return;
  const open = tests.map(({ id }) => id).filter((id) => getResults()[id] === undefined);
  throw new Error(
    `the suite did not end within ${DEADLINE_MILLIS / 1000} s; ${open.length} without a result: ${open.slice(0, 10).join(", ")}`,
  );
}

/** The tests of `corrections.ts`: the requests of the released tests with other expectations. */
function correctedTests(released: readonly SuiteGroup[]): SuiteTest[] {
  const tests = released.flatMap((group) => group.tests);
  return CORRECTIONS.map(({ id, request, expect }) => {
    const test = tests.find((one) => one.id === id);
    if (test === undefined) throw new Error(`the suite has no test ${id}`);
    // The suite modifies its tests' requests.
    const requests = structuredClone(test.requests).map((one, index) =>
      index === request ? { ...one, ...expect } : one,
    );
    const said = requests.map((one) =>
      Object.fromEntries(Object.entries(one).filter(([, value]) => value !== undefined)),
    );
    return { ...test, id: id + CORRECTED, requests: said };
  });
}
