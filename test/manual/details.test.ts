// Every `detail` that a visitor can find in `Cache-Status` has a row in the reference. The compiler lets `edge/` use only
// the words of the type `Detail`. Its causes and error codes are keys of the tables that errors.md is generated from.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { IMAGE_REASONS } from "../../config/runtime/explain/image-reasons.ts";
import { ROOT, readTree, withoutComments } from "../tidy/source-tree.ts";

const read = (path: string): string => readFileSync(ROOT + path, "utf8");
const wordsIn = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, word = ""]) => word);

const TYPES = "edge/http/cache-status.ts";
const definitionOf = (type: string): string => read(TYPES).split(`type ${type} =`)[1]?.split(";")[0] ?? "";
const membersOf = (type: string): string[] => wordsIn(definitionOf(type), /"([\w-]+)"/g);

const source = readTree(".ts")
  .filter(({ path }) => path.startsWith("edge/") && path !== TYPES)
  .map(({ text }) => withoutComments(text))
  .join("\n");

/** The words in the first column of a text's tables. */
const rowsOf = (text: string): string[] => wordsIn(text, /^\| `([\w-]+)`/gm);

const [causes = "", images = ""] = read("docs/reference/errors.md").split("\n## Original images\n");
const hitsSection = read("docs/reference/caching.md").split("\n## Details in Cache-Status\n")[1]?.split("\n## ")[0];
const hits = rowsOf(hitsSection ?? "").slice(1);

test("the type has no other part than those that are checked here", () => {
  expect(definitionOf("Detail")).toMatch(
    /^ HitDetail \| InternalDetail \| Cause \| ErrorCode \| `origin-\$\{number\}`$/,
  );
});

test("the table of hits has each detail of a hit, and no other", () => {
  expect(hits.toSorted()).toEqual(membersOf("HitDetail").sort());
});

test("every other detail is explained (add it to config/runtime/explain/causes.ts)", () => {
  const named = wordsIn(read("config/runtime/explain/causes.ts"), /^ {2}"?([\w-]+)"?: \{/gm);
  const inStrings = wordsIn(source, /;detail=([\w-]+)/g);
  const known = new Set([...rowsOf(causes), ...hits]);
  expect([...named, ...inStrings, "origin-503"].filter((word) => !known.has(word))).toEqual([]);
  expect(rowsOf(images)).toEqual(expect.arrayContaining(Object.keys(IMAGE_REASONS)));
});

test("the details of hits and the internal ones are words of the source", () => {
  expect([...hits, ...membersOf("InternalDetail")].filter((word) => !source.includes(`"${word}"`))).toEqual([]);
});
