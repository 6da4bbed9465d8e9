// What `meridian doctor` says first.

import { stripVTControlCharacters } from "node:util";
import { expect, test } from "vitest";
import { processTerminal } from "../../../control-plane/cli/terminal.node.ts";
import { doctorText } from "../../../control-plane/cli/text/doctor-text.node.ts";
import { type CheckResult, ok, skipped } from "../../../control-plane/doctor/check-result.ts";

const RESULTS = [
  { severity: "ok", check: "clock", detail: "0 of 18 stand still" },
  { severity: "warning", check: "site", detail: "no page is cached", advice: "Add this route" },
  { severity: "ok", check: "memory", detail: "enough" },
  { severity: "problem", check: "origin", detail: "it does not respond", advice: "Start it" },
] as const;

const text = (results: readonly CheckResult[], verbose = false) =>
  stripVTControlCharacters(doctorText(results, { verbose }, processTerminal()));

test("problems come first, then warnings, and what is in order takes one line", () => {
  expect(text(RESULTS)).toMatch(
    /^1 problem, 1 warning\..*does not respond.*Start it.*no page.*Passed: clock, memory\./s,
  );
  expect(text(RESULTS)).not.toContain("stand still");
  expect(text([RESULTS[0]])).toMatch(/^All checks passed\.\n\nPassed: clock\./);
});

test("--verbose shows every check's finding, after the problems", () => {
  expect(text(RESULTS, true)).toMatch(/does not respond.*no page.*stand still.*enough$/s);
});

test("a check that did not run has a row, and is not among those that passed", () => {
  const result = skipped("deployment", "not checked");
  expect(text([RESULTS[0], result])).toMatch(
    /^No problems found, 1 check skipped\..*skipped +deployment +not checked.*Passed: clock\./s,
  );
  expect(result).toMatchObject({ severity: "ok", skipped: true });
});

test("a check with a warning has not passed, whatever else it found", () => {
  expect(text([...RESULTS, ok("site", "compared 2 URLs")])).toContain("Passed: clock, memory.");
});
