// No story that uses `worldOfRun` misses the second run, and both gates of CI play their share of it.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { GATES } from "./gates.ts";
import { secondGateOf, storiesIn } from "./second-run.ts";

const tree = readTree(".ts");

test("a new story takes part, also if it uses such a site from another folder", () => {
  const added = [
    { path: "test/deployed/heir.node.ts", text: 'import { worldOfRun } from "./world-of-run.ts";' },
    { path: "test/edge/story.test.ts", text: 'import { Heir } from "../deployed/heir.node.ts";' },
    { path: "test/deployed/other.test.ts", text: 'import { WholeSite } from "./whole-site.node.ts";' },
  ];
  expect(storiesIn(added)).toEqual(["test/edge/story.test.ts"]);
});

test("the tests for leaks take part", () => {
  expect(storiesIn(tree)).toEqual(
    expect.arrayContaining(["test/deployed/ways.test.ts", "test/deployed/ways-out.test.ts"]),
  );
});

test.each(GATES)("the gate %s plays its share of the stories", (gate) => {
  expect(storiesIn(tree).map(secondGateOf)).toContain(gate);
  expect(readFileSync(`${ROOT}.ci/run`, "utf8")).toContain(`test:rest -- ${gate}\n    test_new_isolates ${gate}\n`);
});
