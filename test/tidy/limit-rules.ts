// A limit that no code reads has no effect, and docs/limits.md would state it nevertheless.

import { type Rule, withoutComments } from "./source-tree.ts";

/** An object of limits, with its name and its lines. A file may have several. */
const LIMITS_OBJECT = /^export const (\w*LIMITS) = \{$([\s\S]*?)^\}/gm;

/** The limits that this code reads, as `EDGE_LIMITS.ranges`. */
const readIn = (code: string): string[] => [
  ...(code.match(/\b\w*LIMITS\.\w+/g) ?? []),
  ...[...code.matchAll(/\{([\w\s,]+)\} = (\w*LIMITS);/g)].flatMap(([, names = "", object]) =>
    names.split(",").map((name) => `${object}.${name.trim()}`),
  ),
];

/** Tests do not count, because they may use a limit that the code ignores. */
export const usedLimits: Rule = (files) => {
  const sources = files
    .filter(({ path, text }) => !path.startsWith("test/") && text.includes("LIMITS"))
    .map(({ path, text }) => ({ path, code: withoutComments(text) }));
  const read = new Set(sources.flatMap(({ code }) => readIn(code)));
  return sources.flatMap(({ path, code }) =>
    [...code.matchAll(LIMITS_OBJECT)]
      .flatMap(([, object, lines = ""]) => [...lines.matchAll(/^ {2}(\w+):/gm)].map(([, name]) => `${object}.${name}`))
      .filter((limit) => !read.has(limit))
      .map((limit) => `${path}: no code reads ${limit}`),
  );
};
