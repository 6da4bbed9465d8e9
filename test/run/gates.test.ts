// No test file falls between the gates of CI, and plain vitest runs only what was selected.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { filePaths, ROOT } from "../tidy/source-tree.ts";
import config from "../vitest.config.ts";
import { FOR_EACH_CHANGE, GATES, MUTANT_TESTS, REPEATED_TESTS, slowFilesOf } from "./gates.ts";
import { kindOf, QUICK_KINDS, requestedKinds, UNIT_KINDS } from "./kinds.ts";
import { filesByLane } from "./lanes.node.ts";
import { SLOW_UNITS } from "./slow-units.ts";

// test/package/examples.test.ts runs the examples' own tests.
const tests = filePaths().filter(
  (path) => /\.(?:test|spec)\.[cm]?[jt]sx?$/.test(path) && !path.startsWith("config/examples/"),
);

test("every test file runs in exactly one gate", () => {
  const quick = tests.filter((path) => QUICK_KINDS.includes(kindOf(path)));
  const slow = GATES.flatMap((gate) => filesByLane(slowFilesOf(gate, tests)).flatMap(({ files }) => files));
  expect([...quick, ...slow].sort()).toEqual(tests.toSorted());
  expect(new Set(config.test.projects.map((project) => project.test.name))).toEqual(new Set(tests.map(kindOf)));
});

test("every listed file exists", () => {
  expect([...FOR_EACH_CHANGE, ...MUTANT_TESTS, ...SLOW_UNITS].filter((path) => !tests.includes(path))).toEqual([]);
});

test.each(Object.entries(REPEATED_TESTS))(
  "CI repeats every file of the list %s, and checks the autogates",
  (name, listed) => {
    const run = filesByLane(listed.filter((path) => tests.includes(path))).flatMap(({ files }) => files);
    expect(run).toEqual(listed);
    expect(run).toContain("test/platform/autogates.test.ts");
    expect(readFileSync(`${ROOT}.ci/run`, "utf8")).toContain(`npm run test:rest -- ${name}\n`);
  },
);

test("no proof sets a timeout, because the other lane can take nearly all processor time", () => {
  // An option, a test's last argument, or a wait that has a default timeout.
  const timeout = /[tT]imeout: |\},\s+[\d_]{5,},?\s*\);|\bvi\.wait|\.poll\(/;
  const proofs = tests.filter((path) => kindOf(path) === "proof");
  expect(proofs.filter((path) => timeout.test(readFileSync(ROOT + path, "utf8")))).toEqual([]);
});

test.each([
  ["", []],
  ["run next", []],
  ["run test", []],
  ["run test/edge/sharing", ["proof"]],
  ["run test/scenario/drain.test.ts:12", ["scenario"]],
  ["run test/sites/next.test.ts", ["sites"]],
  ["run test/package", ["package"]],
  ["run --project=sites", ["sites"]],
  ["run --project proof", ["proof"]],
])("npx vitest %s adds the kinds %j to the units", (words, kinds) => {
  expect(requestedKinds(words.split(" "), tests).filter((kind) => !UNIT_KINDS.includes(kind))).toEqual(kinds);
});
