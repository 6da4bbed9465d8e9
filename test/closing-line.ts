// A reporter in addition to vitest's own. The last line of a run has the numbers of passed, failed and skipped tests,
// in the form that CI reads. A run without tests is a failure. If MERIDIAN_TEST_TIMES names a file, each test file's
// seconds and path are appended to it.

import { appendFileSync } from "node:fs";
import type { Reporter, TestModule, TestState } from "vitest/node";

/** Tests by how they ended. */
export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** `12 passed, 0 failed, 1 skipped`, alone on a line. */
export const closingLine = ({ passed, failed, skipped }: TestCounts): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

/** The counts on such a line; undefined for any other line. */
export function countsOf(line: string): TestCounts | undefined {
  const [, passed, failed, skipped] = /^(\d+) passed, (\d+) failed, (\d+) skipped$/.exec(line) ?? [];
  if (passed === undefined) return undefined;
  return { passed: Number(passed), failed: Number(failed), skipped: Number(skipped) };
}

/** The exit code, beyond vitest's own for failed tests: a run without tests proves nothing. */
export const verdict = ({ passed, failed }: TestCounts): "ran" | "ran-nothing" =>
  passed + failed === 0 ? "ran-nothing" : "ran";

function statesIn(modules: readonly TestModule[]): Record<TestState, number> {
  const counts = { passed: 0, failed: 0, skipped: 0, pending: 0 };
  for (const module of modules) {
    for (const test of module.children.allTests()) counts[test.result().state] += 1;
    // A file that fails before its tests are defined counts as one failure, so a broken import is never "0 failed".
    if (module.errors().length > 0) counts.failed += 1;
  }
  return counts;
}

export default class ClosingLine implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    const { MERIDIAN_TEST_TIMES } = process.env;
    if (MERIDIAN_TEST_TIMES === undefined) return;
    const { collectDuration, duration } = module.diagnostic();
    appendFileSync(
      MERIDIAN_TEST_TIMES,
      `${((collectDuration + duration) / 1000).toFixed(1)} ${module.relativeModuleId}\n`,
    );
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const { pending, ...counts } = statesIn(modules);
    // The first failure in CI cancels the other tests. Without a failure, a test that is still pending did not pass.
    if (counts.failed === 0) counts.failed = pending;
    if (verdict(counts) === "ran-nothing") process.exitCode = 1;
    if (counts.skipped > 0 && counts.failed === 0) {
      process.stdout.write(
        "Some tests need a browser (`npm run browser`) or Prometheus (`npm run observe -- --install`).\n",
      );
      if (process.platform === "win32") process.stdout.write("Others need Unix. `--reporter verbose` lists why.\n");
    }
    process.stdout.write(`${closingLine(counts)}\n`);
  }
}
