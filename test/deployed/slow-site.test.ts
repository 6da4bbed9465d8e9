// The second run really has new isolates, and a story opts out only with a sentence that stands in the manual. This file
// uses `SlowSite`, so it takes part in both runs.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { SECOND_RUN } from "../run/second-run.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { ISOLATE_LIMITS } from "./isolate-limits.ts";
import { SlowSite } from "./slow-site.node.ts";

const siteWith = (options) => new SlowSite(() => ({}), { pageAt: () => ({}), ...options });
const keepsIsolate = (site) => new Set([0, 0].map((isolate) => site.edge("IAD", isolate).script)).size === 1;

test("two requests meet the same isolate, except in the second run", ({ task }) => {
  expect(keepsIsolate(siteWith({}))).toBe(task.file.projectName !== SECOND_RUN);
});

test("a story that names a limit keeps its isolates in both runs", () => {
  expect(keepsIsolate(siteWith({ lastingIsolates: "lost regions" }))).toBe(true);
});

test.each([true, "it fails otherwise"])("a story cannot opt out with %j", (lastingIsolates) => {
  expect(() => siteWith({ lastingIsolates })).toThrow("isolate-limits.ts");
});

test.each(Object.entries(ISOLATE_LIMITS))("the manual states the limit for %s", (_, { page, sentence }) => {
  const prose = readFileSync(ROOT + page, "utf8")
    .replace(/\[([^\]]+)\]\([^)]+\)/g, "$1")
    .replace(/\s+/g, " ");
  expect(sentence).toMatch(/^[A-Z].+\.$/);
  expect(prose.includes(` ${sentence}`), `${page} lacks "${sentence}"`).toBe(true);
});
