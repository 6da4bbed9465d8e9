// Recognizes paths in the syntax of another tool: regular expressions, globs, and the parameters of routers. Meridian
// compares them as text, so an access rule for `/admin/.*` does not guard `/admin/users`. Paths that real sites have must
// pass: `/wiki/Special:Search`, `/wiki/Mercury_(planet)`, `/odata/$metadata`, `/c++/*`, `/favicon.*`.

import { inline } from "./written-route.ts";

/** How many alternatives of a pattern such as `/(a|b)/*` a message lists at most. */
const SPELT_ALTERNATIVES = 32;

/** `(a|b)` or `{a,b}`. */
const ALTERNATIVES = /\(([^()|]*\|[^()]*)\)|\{([^{},]*,[^{}]*)\}/;
/** Matches other tools' wildcards in a path: `:id`, `{id}`, `<id>`, `[id]`, `[0-9]`, `\d`, `.+` or `/.*`. */
const VARIABLE = /(?<=\/):[a-z_]|\$?\{|<|(?<=\/)\[[^/]*\](?:\/|$)|\(?(?:\[(?:\^|\w-\w)|\\[dws]|\.\+)|(?<=[/_-])\.\*/i;
/** Matches the separators in a string with several paths, such as `/a, /b`. */
const BETWEEN_PATHS = /(?:,? +|\||(?<=[a-z]),)(?=\/[^ ])|\|(?=\.)/i;

/** Says what to write instead of another tool's pattern. Undefined if `written` is an ordinary path. */
export function whyForeign(written: string, use: "protected" | "plain"): string | undefined {
  // Next.js names its files after its routes, so they really contain text such as `[id]`.
  if (written.startsWith("/_next/static/")) return undefined;
  // `/admin.*` may mean files, like `/favicon.*`. It counts only on a protected route, where a mistake leaves pages open.
  const pattern = use === "protected" ? written.replace(/\.\*$/, "*") : written;
  const meant = [...new Set(alternativesOf(pattern.trim()).map(ownSpelling))];
  if (meant.length === 1 && meant[0] === written) return undefined;
  const advice = `write ${meant.map(inline).join(" and ")}`;
  const extent = VARIABLE.test(pattern) ? ", where * matches the whole rest of the path" : "";
  return `${inline(written)} is compared literally, because the only wildcard is a * at one end; ${advice}${extent}`;
}

/** Percent-encodes a path's punctuation, so that it matches the same requests and resembles no other tool's pattern. */
export const literalSpelling = (path: string): string =>
  path.replace(/[ $()+,.:<>[\\\]^{|}]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** Expands a pattern's alternatives: `/(a|b)/*` gives `/a/*` and `/b/*`. */
function alternativesOf(pattern: string): string[] {
  let all = [pattern];
  while (all.some((one) => ALTERNATIVES.test(one))) all = all.flatMap(expanded).slice(0, SPELT_ALTERNATIVES);
  return all.flatMap((one) => one.split(BETWEEN_PATHS)).map((one) => (one.startsWith(".") ? `*${one}` : one));
}

function expanded(pattern: string): string[] {
  const [, ofRegex, ofGlob] = ALTERNATIVES.exec(pattern) ?? [];
  const choices = ofRegex?.split("|") ?? ofGlob?.split(",");
  return choices?.map((choice) => pattern.replace(ALTERNATIVES, () => choice.trim())) ?? [pattern];
}

/** Translates another tool's pattern into the closest one of Meridian's: `/users/:id/edit` gives `/users/*`. */
function ownSpelling(pattern: string): string {
  const variable = pattern.search(VARIABLE);
  const cut = variable < 0 ? pattern.replace(/\$$/, "") : `${pattern.slice(0, variable).replace(/^\*.*/, "/")}*`;
  return cut.replace(/\\(?=\W)/g, "");
}
