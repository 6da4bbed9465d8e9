// The public HTTP cache test suite against a running CDN, as in `npm run conformance`: failures and passes match the
// list of expected failures exactly.

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import type { Counts, Score, Surprises } from "../conformance/score.ts";

const COMMAND = fileURLToPath(new URL("../conformance/run.node.ts", import.meta.url));

interface Report {
  readonly score: Score;
  readonly corrected: Counts;
  readonly targeted: Counts;
  readonly surprises: Surprises;
}

test("a CDN that has been purged passes exactly the tests that the list expects it to pass", {
  timeout: 300_000,
}, async () => {
  const run = promisify(execFile)(process.execPath, [COMMAND, "--json"], { maxBuffer: 2 ** 24 });
  const { stdout } = await run.catch((error: { readonly stdout: string }) => error);
  const { surprises, score, corrected, targeted } = JSON.parse(stdout) as Report;
  expect(surprises).toEqual({ failed: [], passed: [], unknown: [] });
  expect(corrected.passed).toBe(corrected.all);
  expect(targeted.passed).toBe(targeted.all);
  expect(score.kinds.required.passed).toBeGreaterThanOrEqual(150);
  expect(score.kinds.optimal.passed).toBeGreaterThanOrEqual(85);
});
