// Whether a request is redirected: to https, to the preferred host, or by a rule for its path, in this order and in one
// step. `Location` is always an absolute URL. A relative one such as `//evil.example`, which a client can request,
// would lead to another host (RFC 9110 section 10.2.2, RFC 3986 section 4.2).

import { memoizedFor } from "../../config/runtime/memoized.ts";
import { isSpared, sparedBy } from "../../config/runtime/url/spared-paths.ts";
import type { Actions } from "../../config/schema/action-schema.ts";
import type { RedirectList } from "../../config/schema/site-actions.ts";
import { type PathRule, pathRule, targetOf } from "../request/path-pattern.ts";
import { isCertificateChallenge } from "../request/plain-http.ts";

/** A prepared redirect rule for a path or prefix. If several match, the lowest `position` wins. */
interface RedirectPath extends PathRule {
  readonly position: number;
  readonly spared: readonly string[];
  readonly status: Redirect["status"];
  readonly query: "keep" | "drop";
  /** The redirect target's own query, with its "?"; empty if it has none. */
  readonly search: string;
  readonly hash: string;
}

export interface RedirectRules {
  readonly https: boolean;
  readonly hosts: { readonly from: ReadonlySet<string>; readonly to: string } | undefined;
  readonly own: PathIndex;
  /** The site-wide path rules, which all routes share. They apply if none of the route's own rules matches. */
  readonly site: PathIndex;
}

interface PathIndex {
  /** The first redirect rule for each exact path. */
  readonly exact: ReadonlyMap<string, RedirectPath>;
  readonly prefixes: ReadonlyMap<string, RedirectPath>;
  /** The distinct lengths of the keys of `prefixes`, shortest first. */
  readonly prefixLengths: readonly number[];
}

export interface Redirect {
  readonly status: 301 | 302 | 303 | 307 | 308;
  readonly location: string;
}

/**
 * Prepares a route's redirect rules. The second argument splits the path rules into the route's own and the site's; by
 * default all are its own.
 */
export function redirectRules(
  redirect: NonNullable<Actions["redirect"]>,
  [own, site]: readonly [RedirectList, RedirectList] = [redirect.paths ?? [], []],
): RedirectRules {
  const { https, hosts } = redirect;
  return { https, hosts: hosts && { from: new Set(hosts.from), to: hosts.to }, own: indexOf(own), site: indexOf(site) };
}

const indexOf = memoizedFor((paths: RedirectList): PathIndex => {
  const [exact, prefixes] = [new Map<string, RedirectPath>(), new Map<string, RedirectPath>()];
  for (const [position, written] of paths.entries()) {
    const [, site = "", path, rest = ""] = /^(https?:\/\/[^/?#]*)?([^?#]*)(.*)/.exec(written.to) ?? [];
    const { from, to, suffix, open } = pathRule({ from: written.from, to: site + (path || "/") });
    const { search, hash } = rest === "" ? { search: "", hash: "" } : new URL(rest, "https://any.invalid");
    const rules = open ? prefixes : exact;
    const { status, query } = written;
    if (!rules.has(from))
      rules.set(from, { from, to, suffix, open, position, status, query, search, hash, spared: sparedBy(written) });
  }
  const prefixLengths = [...new Set([...prefixes.keys()].map(({ length }) => length))].sort((a, b) => a - b);
  return { exact, prefixes, prefixLengths };
});

/** The first rule that matches. The look-ups are bounded by the path's length, however many rules there are. */
function firstRule(
  { exact, prefixes, prefixLengths }: PathIndex,
  path: string,
  earlier?: PathIndex,
): RedirectPath | undefined {
  let first = exact.get(path);
  for (const length of prefixLengths) {
    if (length > path.length) break;
    const rule = prefixes.get(path.slice(0, length));
    if (rule === undefined || isSpared(rule.spared, path)) continue;
    // Skip a site-wide rule if the route (`earlier`) has one for the same prefix. That one has exempted its own target,
    // and this one would redirect it in a loop.
    if (earlier?.prefixes.has(rule.from)) continue;
    if (first === undefined || rule.position < first.position) first = rule;
  }
  return first;
}

/**
 * The redirect for `url` (normalized); undefined if there is none. `secure` is whether the client used TLS; it is
 * "unknown" in the local run, which only uses plain HTTP. If the scheme or host changes, methods other than GET and
 * HEAD get 308, because 301 does not preserve them. `written` is the client's spelling of path and query, which is
 * preserved unless a rule replaces it. An ACME challenge is never redirected: only the origin's port 80 may have its
 * token.
 */
export function redirectOf(
  rules: RedirectRules,
  request: {
    readonly url: string;
    readonly written?: string | undefined;
    readonly method: string;
    readonly secure: "yes" | "no" | "unknown";
  },
): Redirect | undefined {
  if (request.secure === "no" && isCertificateChallenge(request.method, request.url)) return undefined;
  const { protocol, host, hostname, pathname, search } = new URL(request.url);
  const written = request.written ?? pathname + search;
  const scheme = rules.https && request.secure === "no" ? "https:" : protocol;
  const site = rules.hosts?.from.has(hostname) ? rules.hosts.to : host;
  const rule = firstRule(rules.own, pathname) ?? firstRule(rules.site, pathname, rules.own);
  const target = rule && targetOf(rule, pathname);
  if (rule !== undefined && target !== undefined) {
    const base = target.startsWith("/") ? `${scheme}//${site}${target}` : target;
    const clientQuery = rule.query === "keep" ? written.replace(/^[^?]*/, "") : "";
    const query =
      rule.search !== "" && clientQuery.length > 1
        ? `${rule.search}&${clientQuery.slice(1)}`
        : rule.search || clientQuery;
    return { status: rule.status, location: base + query + rule.hash };
  }
  if (scheme === protocol && site === host) return undefined;
  const status = request.method === "GET" || request.method === "HEAD" ? 301 : 308;
  return { status, location: `${scheme}//${site}${written}` };
}
