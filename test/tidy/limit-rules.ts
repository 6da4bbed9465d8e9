// A limit that no code reads has no effect, and docs/reference/limits.md would state it nevertheless. A limit that a test names
// must exist: tests are not type-checked, so it would silently be undefined.

import { type Rule, resolveImport, type SourceFile, withoutComments } from "./source-tree.ts";

/** An object of limits, with its name and its lines. A file may have several. */
const LIMITS_OBJECT = /^export const (\w*LIMITS) = \{$([\s\S]*?)^\}/gm;

/** The limits that this code reads, as `MAX_RANGES`. */
const readIn = (code: string): string[] => [
  ...(code.match(/\b\w*LIMITS\.\w+/g) ?? []),
  ...[...code.matchAll(/\{([\w\s,:]*\w),?\s*\} =\s+(\w*LIMITS);/g)].flatMap(([, names = "", object]) =>
    names.split(",").map((name) => `${object}.${name.trim().split(":")[0]}`),
  ),
];

/** The limits that this code replaces at run time, with `Object.assign` or the `lifted` of edge/local/lift-timeouts.ts. */
const replacedIn = (code: string): string[] =>
  [...code.matchAll(/(?:Object\.assign|lifted)\((\w*LIMITS), [{[]([^}\]]*)/g)].flatMap(([, object, members = ""]) =>
    [...members.matchAll(/(?:^|,)\s*"?(\w+)/g)].map(([, name]) => `${object}.${name}`),
  );

/** The members of this code's objects of limits. */
const definedIn = (code: string): string[] =>
  [...code.matchAll(LIMITS_OBJECT)].flatMap(([, object, lines = ""]) =>
    [...lines.matchAll(/^ {2}(\w+):/gm)].map(([, name]) => `${object}.${name}`),
  );

const codeOf = (files: readonly SourceFile[]) => files.map(({ path, text }) => ({ path, code: withoutComments(text) }));
const isSource = ({ path }: SourceFile): boolean => !path.startsWith("test/");

/** Tests do not count, because they may use a limit that the code ignores. */
export const usedLimits: Rule = (files) => {
  const sources = codeOf(files.filter(isSource));
  const read = new Set(sources.flatMap(({ code }) => readIn(code)));
  const constants = Object.groupBy(
    sources.flatMap(({ code }) => code.match(/\b[A-Z][A-Z_]+\b/g) ?? []),
    (name) => name,
  );
  return sources.flatMap(({ path, code }) =>
    [
      ...definedIn(code).filter((limit) => !read.has(limit)),
      ...(code.match(/(?<=^export const )[A-Z_]+(?= = \d)/gm) ?? []).filter((name) => constants[name]?.length === 1),
    ].map((limit) => `${path}: no code reads ${limit}`),
  );
};

/** Every member of an object of limits that a file names exists, and so does every constant that it imports. */
export const existingLimits: Rule = (files) => {
  const all = codeOf(files);
  const codeAt = new Map(all.map(({ path, code }) => [path, code]));
  const defined = new Set(all.flatMap(({ code }) => definedIn(code)));
  return all.flatMap(({ path, code }) => {
    const imports = [...code.matchAll(/^import \{([^}]*)\} from "(\.[^"]*)"/gm)].flatMap(([, names = "", from = ""]) =>
      (names.match(/(?<!as )\b[A-Z][A-Z_]+\b/g) ?? []).map((name) => ({ name, from: resolveImport(path, from) })),
    );
    const isImported = (limit: string): boolean =>
      imports.some(({ name, from }) => limit.startsWith(`${name}.`) && from.endsWith("/limits.ts"));
    return [
      ...[...readIn(code), ...replacedIn(code)].filter((limit) => isImported(limit) && !defined.has(limit)),
      ...imports
        .filter(({ name, from }) => !new RegExp(`^export [^=(]*\\b${name}\\b`, "m").test(codeAt.get(from) ?? ""))
        .map(({ name }) => name),
    ].map((limit) => `${path}: ${limit} does not exist`);
  });
};
