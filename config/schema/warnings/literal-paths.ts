// Recognizes paths in the syntax of another tool: regular expressions, globs, and the parameters of routers. Meridian
// compares them as text, so an access rule for `/admin/.*` does not guard `/admin/users`. Paths that real sites have must
// get no warning: `/wiki/Special:Search`, `/wiki/Mercury_(planet)`, `/odata/$metadata`, `/c++/*`, `/favicon.*`.

import { isProtected } from "../protection.ts";
import { below, type Report } from "../rules.ts";
import type { Config } from "../schema.ts";
import { writtenActions } from "../site-actions.ts";
import { inline } from "../written-route.ts";

/** How many alternatives of a pattern such as `/(a|b)/*` a warning lists at most. */
const SPELT_ALTERNATIVES = 32;

/** `(a|b)` or `{a,b}`. */
const ALTERNATIVES = /\(([^()|]*\|[^()]*)\)|\{([^{},]*,[^{}]*)\}/;
/** Matches other tools' wildcards in a path: `:id`, `{id}`, `<id>`, `[id]`, `[0-9]`, `\d`, `.+` or `/.*`. */
const VARIABLE = /(?<=\/):[a-z_]|\$?\{|<|(?<=\/)\[[^/]*\](?:\/|$)|\(?(?:\[(?:\^|\w-\w)|\\[dws]|\.\+)|(?<=[/_-])\.\*/i;
/** Matches the separators in a string with several paths, such as `/a, /b`. */
const BETWEEN_PATHS = /(?:,? +|\||(?<=[a-z]),)(?=\/[^ ])|\|(?=\.)/i;
/** Matches other tools' placeholders in a redirect's or rewrite's target: `$1`, `$request_uri`, `:splat` or `{id}`. */
const CAPTURE = /\$(?:\d\b|(?:request_)?uri\b)|(?<=\/):[a-z_]\w*(?![\w:])|[$%]?\{\w+\}/i;

/** Warns about regular expressions, globs and router parameters in the paths of routes, redirects and rewrites. */
export function checkPaths(config: Config, report: Report): void {
  for (const [position, route] of config.routes.entries()) {
    const inRoute = below(report, "routes", position);
    for (const [index, path] of (route.match.paths ?? []).entries()) {
      // `/admin.*` may mean files, like `/favicon.*`. So only protected routes get a warning: there, a mistake leaves
      // pages open.
      checkPattern(
        path,
        isProtected(route) ? path.replace(/\.\*$/, "*") : path,
        below(inRoute, "match", "paths", index),
      );
    }
  }
  for (const [actions, ...place] of writtenActions(config)) {
    checkRules(actions.redirect?.paths ?? [], below(report, ...place, "redirect", "paths"));
    checkRules(actions.rewrite ?? [], below(report, ...place, "rewrite"));
  }
}

function checkRules(rules: readonly Readonly<Record<"from" | "to", string>>[], report: Report): void {
  for (const [index, { from, to }] of rules.entries()) {
    checkPattern(from, from, below(report, index, "from"));
    const [capture] = CAPTURE.exec(to) ?? [];
    if (capture === undefined) continue;
    const advice = /[?#]/.test(to.slice(0, to.search(CAPTURE)))
      ? "a query or an anchor is sent as it is written"
      : `write ${inline(to.replace(CAPTURE, "*"))}, whose * is the text of the * in from`;
    report(`${inline(capture)} is not replaced; ${advice}`, index, "to");
  }
}

function checkPattern(written: string, pattern: string, report: Report): void {
  // Next.js names its files after its routes, so they really contain text such as `[id]`.
  if (written.startsWith("/_next/static/")) return;
  const meant = [...new Set(alternativesOf(pattern.trim()).map(ownSpelling))];
  if (meant.length === 1 && meant[0] === written) return;
  const advice = `write ${meant.map(inline).join(" and ")}`;
  const extent = VARIABLE.test(pattern) ? ", where * matches the whole rest of the path" : "";
  report(`${inline(written)} is compared literally, because the only wildcard is a * at one end; ${advice}${extent}`);
}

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
