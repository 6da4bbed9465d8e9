// `npm run test:changed` selects the tests of a change, and its table keeps up with the project's files.

import { expect, test } from "vitest";
import { filePaths, readTree } from "../tidy/source-tree.ts";
import { TESTS_OF_FOLDERS } from "./folders.ts";
import { kindOf } from "./kinds.ts";
import { isSlow, slowTestsFor, testsOfFolder } from "./selection.ts";

const paths = filePaths();
const tree = readTree(".ts");
const listed = Object.keys(TESTS_OF_FOLDERS).flatMap(testsOfFolder);

test("every entry of the table begins the path of a file", () => {
  expect(Object.keys(TESTS_OF_FOLDERS).filter((start) => !paths.some((path) => path.startsWith(start)))).toEqual([]);
});

test("the table names every slow test and no other file, except for the mutants, which their tags select", () => {
  expect([...new Set([...listed, "test/sim/mutants.test.ts"])].sort()).toEqual(paths.filter(isSlow));
});

test("a file has the first kind that matches it", () => {
  const files = ["test/scenario/cdn.test.ts", "test/scenario/local/door.test.ts", "test/edge/ring/ring.test.ts"];
  expect([...files, "test/fixtures/replay.ts"].map(kindOf)).toEqual(["first", "scenario", "unit", undefined]);
});

test("a changed source file selects the tests of its nearest folder, even if the file is gone", () => {
  expect(slowTestsFor(["control-plane/api/compat/gone.ts"], tree)).toEqual(["test/scenario/compat.test.ts"]);
});

test("a folder with a mutant's tag selects the mutants", () => {
  expect(slowTestsFor(["edge/copies/new.ts"], tree)).toContain("test/sim/mutants.test.ts");
});

test("changed test code selects the slow tests that import or start it, also through other files", () => {
  const files = [
    { path: "test/fixtures/inner.ts", text: "" },
    { path: "test/fixtures/outer.ts", text: 'start(new URL("./inner.ts", import.meta.url));' },
    { path: "test/scenario/uses.test.ts", text: 'import "../fixtures/outer.ts";' },
    { path: "test/scenario/edited.test.ts", text: "" },
    { path: "test/scenario/other.test.ts", text: "" },
    { path: "test/edge/unit.test.ts", text: 'import "../fixtures/outer.ts";' },
  ];
  expect(slowTestsFor(["test/fixtures/inner.ts", "test/scenario/edited.test.ts"], files)).toEqual([
    "test/scenario/uses.test.ts",
    "test/scenario/edited.test.ts",
  ]);
});

test("a page that no test runs selects nothing", () => {
  expect(slowTestsFor(["docs/testing.md", "README.md"], tree)).toEqual([]);
});
