// Path patterns of redirects and rewrites: an exact path, or a prefix followed by `*`. The text that `*` matches
// replaces the `*` of the target. Paths are compared in the spelling of cache keys, so that no other spelling bypasses
// a rule.

import { spellPath } from "../route/match-route.ts";

/** A rule, prepared once for its route. */
export interface PathRule {
  readonly from: string;
  readonly to: string;
  readonly open: boolean;
}

/** Prepares a rule of the configuration, which validate-actions.ts has checked. */
export function pathRule({ from, to }: { readonly from: string; readonly to: string }): PathRule {
  const open = from.endsWith("*");
  const start = to.indexOf("/", to.startsWith("/") ? 0 : to.indexOf("//") + 2);
  const target = to.slice(0, start) + spellPath(to.slice(start));
  return { from: spellPath(open ? from.slice(0, -1) : from), to: target, open };
}

/** The target of a normalised path (without query); undefined if the rule does not match. */
export function targetOf({ from, to, open }: PathRule, path: string): string | undefined {
  if (open ? !path.startsWith(from) : path !== from) return undefined;
  return to.endsWith("*") ? to.slice(0, -1) + path.slice(from.length) : to;
}
