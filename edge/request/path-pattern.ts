// Path patterns of redirects and rewrites: an exact path, or a prefix followed by `*`. The text that `*` matches
// replaces the `*` of the target. Paths are compared in the spelling of cache keys, so that no other spelling bypasses
// a rule.

import { normalizePath } from "../route/match-route.ts";

/** A redirect's or rewrite's rule, prepared once for its route. */
export interface PathRule {
  readonly from: string;
  /** The redirect's or rewrite's target, up to its `*` if it has one. */
  readonly to: string;
  /** The text after the target's `*`; undefined if it has no `*`. */
  readonly suffix: string | undefined;
  readonly open: boolean;
}

/** Prepares a rule of the configuration, which validate-actions.ts has checked. */
export function pathRule({ from, to }: { readonly from: string; readonly to: string }): PathRule {
  const open = from.endsWith("*");
  const start = to.indexOf("/", to.startsWith("/") ? 0 : to.indexOf("//") + 2);
  const [path = "", suffix] = normalizePath(to.slice(start)).split("*");
  return { from: normalizePath(open ? from.slice(0, -1) : from), to: to.slice(0, start) + path, suffix, open };
}

/**
 * Applies a rule to a normalized path (without query); undefined if it does not match. A result that ends in a slash
 * gets no suffix such as `.html`, because no file is named `/posts/.html`, and no second slash.
 */
export function targetOf({ from, to, suffix, open }: PathRule, path: string): string | undefined {
  if (open ? !path.startsWith(from) : path !== from) return undefined;
  if (suffix === undefined) return to;
  const target = to + path.slice(from.length);
  if (!target.endsWith("/")) return target + suffix;
  return suffix.startsWith("/") ? target + suffix.slice(1) : target;
}
