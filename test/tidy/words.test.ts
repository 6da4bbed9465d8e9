// Names and paths use the standard words, and the rule detects a retired one.

import { describe, expect, test } from "vitest";
import { readTree } from "./source-tree.ts";
import { listOf, RETIRED_WORDS, retiredWords } from "./word-rules.ts";

/** Other programs, the Workers that releases recorded, and a team's own files, which may use any word. */
const NOT_OURS = /^test\/sites\/apps\/|^test\/releases\/workers\/\d|^config\/meridian\./;
const tree = readTree(".ts", ".tsx", ".mjs").filter(({ path }) => !NOT_OURS.test(path));
const check = (text: string, path = "edge/a.ts") => retiredWords(RETIRED_WORDS)([{ path, text }]);

describe("retired words", () => {
  test("are in no name and no path", () => {
    expect(retiredWords(RETIRED_WORDS)(tree)).toEqual([]);
  });

  test("are allowed only in paths that exist", () => {
    const allowed = RETIRED_WORDS.flatMap(({ rightIn }) => listOf(rightIn));
    expect(allowed.filter((start) => !tree.some(({ path }) => path.startsWith(start)))).toEqual([]);
  });

  test.each([
    "const fields = 1;",
    "const OWN_FIELD = 1;",
    "function askOrigin() {}",
    "const wait = (patience = 1) => 1;",
    "const [first, ...kept] = list;",
    "const { response: answer } = reply;",
    "try {} catch (fault) {}",
    "interface URLFacts {}",
    "type Reply = { readonly terms: number };",
    "class Shard { #tally = 0; }",
    "class Shard { judge() {} }",
  ])("are found in %s", (line) => {
    expect(check(line)).toHaveLength(1);
  });

  test("are found in a file's name, and the message says what to write", () => {
    expect(check("", "edge/lost-fields.ts")).toEqual([expect.stringContaining("lost-fields.ts should say header")]);
  });

  test.each([
    ["inside another word", "const defaultTask = 1, acknowledge = 2, space = 3;"],
    ["in a comment or a string", '/* an answer */ const text = "no answer";'],
    ["where a released key is translated", "const { fields: headers } = row, stored = { fields: headers };"],
    ["as the name of a released key", "const keptIn = [];"],
  ])("are not found %s", (_, line) => {
    expect(check(line)).toEqual([]);
  });

  test("are allowed where they have their usual meaning, each for itself", () => {
    expect(check("const answer = 1, tally = 2;", "control-plane/init/a.ts")).toEqual([
      expect.stringContaining("tally"),
    ]);
  });
});
