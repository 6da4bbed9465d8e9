// Rules for a file's text: no clock or randomness in pure code, no URL taken for a path, and no property that
// nobody awaits. They ignore comments.

import { type Rule, runtimeOf, withoutComments } from "./source-tree.ts";

/** What pure code takes as arguments, or leaves to a shell. */
const BANNED: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\b/, "Date.now"],
  [/\bnew Date\(\s*\)/, "new Date()"],
  [/(?<!new )\bDate\(\s*\)/, "Date()"],
  [/\bMath\.random\b/, "Math.random"],
  [/\bcrypto\.(?:randomUUID|getRandomValues)\b/, "crypto"],
  [/\bperformance\.now\b/, "performance.now"],
  [/\b(?:setTimeout|setInterval|setImmediate|queueMicrotask)\s*\(/, "a timer"],
  [/\bprocess\.(?:env|hrtime|exit|uptime)\b/, "process"],
];

/** A shell passes the clock to browser pages, so the rule also applies to `.tsx` views. */
export const noHiddenInputs: Rule = (files) =>
  files
    .filter(({ path }) => runtimeOf(path) === "pure" && /\.tsx?$/.test(path) && !path.endsWith(".d.ts"))
    .flatMap(({ path, text }) => {
      const code = withoutComments(text);
      return BANNED.filter(([pattern]) => pattern.test(code)).map(([, name]) => `${path} is pure and uses ${name}`);
    });

/** A URL's path is no file's: it has %20 for a space, so nothing would work in a folder such as `My projects`. */
export const filePaths: Rule = (files) =>
  files
    .filter(({ text }) => /import\.meta\.url\)\.pathname/.test(withoutComments(text)))
    .map(({ path }) => `${path} takes a URL's path for a file's: use fileURLToPath`);

/** `fc.assert` returns a promise. A test that drops it ends before its property has been tried. */
export const awaitedProperties: Rule = (files) =>
  files
    .filter(({ text }) => /^\s*fc\.assert\(/m.test(withoutComments(text).replaceAll(/=>\s+/g, "=> ")))
    .map(({ path }) => `${path} does not await fc.assert`);
