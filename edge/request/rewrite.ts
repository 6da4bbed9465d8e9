// Which path is requested from the origin. A rewrite applies only to the origin's request, after the key: purges, keys
// and explanations use the URL that clients know, and two URLs rewritten to one path stay two entries, each purged
// under its own URL. The new path depends only on the client's path, so the key still determines the request. URLs in
// the origin's headers are mapped back, but not those in pages. Invariant: a client cannot leave the folder that a rule
// leads to. With `/static*` to `/assets/*`, `/static../vip` would become `/assets/../vip`, which is another route's
// page, without that route's protection. Such a path is not rewritten.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import { normalizePart } from "../../config/runtime/url/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { isBelow } from "../route/folded-path.ts";
import { type PathRule, pathRule, targetOf } from "./path-pattern.ts";

const compiled = memoizedFor((route: Route): readonly PathRule[] => route.actions?.rewrite?.map(pathRule) ?? []);

/**
 * Applies the route's first matching rewrite to a client's path and query. Rules match the path's normal form. The
 * query stays unchanged, and the part that `*` matches keeps the client's spelling where possible.
 */
export function originPath(route: Route, pathAndQuery: string): string {
  return rewriteOf(route, pathAndQuery)?.rewritten ?? pathAndQuery;
}

/**
 * Undoes a rewrite in `named`, a path in the origin's response such as its `Location`. Uses the rule that rewrote
 * `requested`. Returns `named` unchanged unless that rule maps folders and can be reversed exactly.
 */
export function clientPath(route: Route, requested: string, named: string): string {
  const rule = rewriteOf(route, requested)?.rule;
  if (rule?.suffix === undefined) return named;
  const { to: folder, suffix } = rule;
  // If `named` already has the prefix that clients use, the origin has mapped it back itself.
  const isPublic = rule.from.length > folder.length && named.startsWith(rule.from);
  if (isPublic || !named.startsWith(folder)) return named;
  const [file = ""] = named.split(/[?#]/, 1);
  const path = rule.from + file.slice(folder.length, file.endsWith(suffix) ? file.length - suffix.length : undefined);
  // The result must not begin with two slashes, because browsers would read a host after them.
  return !/^\/\s*[/\\]/.test(path) && originPath(route, path) === file ? path + named.slice(file.length) : named;
}

function rewriteOf(route: Route, pathAndQuery: string): { rule: PathRule; rewritten: string } | undefined {
  if (route.actions?.rewrite === undefined) return undefined;
  const end = pathAndQuery.indexOf("?");
  const path = end < 0 ? pathAndQuery : pathAndQuery.slice(0, end);
  const normal = normalizePart(path);
  for (const rule of compiled(route)) {
    const target = targetOf(rule, normal);
    if (target === undefined || !staysInFolder(rule, target)) continue;
    return { rule, rewritten: (targetOf(rule, path) ?? target) + pathAndQuery.slice(path.length) };
  }
  return undefined;
}

const staysInFolder = ({ to, suffix }: PathRule, target: string): boolean =>
  suffix === undefined || isBelow(target, to);
