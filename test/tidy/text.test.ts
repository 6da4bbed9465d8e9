// The tree follows the rules for a file's text, and each rule detects a violation.

import { describe, expect, test } from "vitest";
import { readTree, withoutComments } from "./source-tree.ts";
import { awaitedProperties, filePaths, noHiddenInputs } from "./text-rules.ts";

/** Without the configuration in force: it belongs to the team that runs this CDN, and need not be pure. */
const tree = readTree(".ts", ".tsx", ".mjs").filter(({ path }) => path !== "config/meridian.config.ts");
const file = (path: string, text: string) => [{ path, text }];

describe("pure files", () => {
  test("take the time and chance as arguments, and set no timers", () => {
    expect(noHiddenInputs(tree)).toEqual([]);
  });

  test.each([
    "const now = Date.now();",
    "const now = new Date();",
    "const pick = Math.random();",
    "const id = crypto.randomUUID();",
    "const start = performance.now();",
    "setTimeout(run, 10);",
    "const mode = process.env.MODE;",
  ])("are found with %s", (line) => {
    expect(noHiddenInputs(file("edge/a.ts", line))).toHaveLength(1);
    expect(noHiddenInputs(file("edge/a.worker.ts", line))).toEqual([]);
    expect(noHiddenInputs(file("edge/a.ts", `// ${line}`))).toEqual([]);
  });

  test("may create a date from an argument", () => {
    expect(noHiddenInputs(file("edge/a.ts", "const date = new Date(now);"))).toEqual([]);
  });
});

test("files are found in a folder whose name has a space", () => {
  expect(filePaths(tree)).toEqual([]);
  expect(filePaths(file("a.node.ts", `new URL("b", import.meta.${"url"}).pathname`))).toHaveLength(1);
});

test("every property is awaited", () => {
  expect(awaitedProperties(tree)).toEqual([]);
  expect(awaitedProperties(file("test/a.test.ts", "() => {\n  fc.assert(property);\n}"))).toHaveLength(1);
});

test("comments are removed, and addresses in strings are not", () => {
  expect(withoutComments('a; // b\n/* c\nd */e; "http://f"')).toBe('a; \ne; "http://f"');
});
