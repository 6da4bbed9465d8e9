// Whether a request is redirected: to https, to the preferred host, or by a rule for its path, in this order and in one
// step. `Location` is always an absolute URL. A relative one such as `//evil.example`, which a client can request,
// would lead to another host (RFC 9110 section 10.2.2, RFC 3986 section 4.2).

import type { Actions } from "../../config/schema/action-schema.ts";
import { type PathRule, pathRule, targetOf } from "../request/path-pattern.ts";

export interface RedirectRules {
  readonly https: boolean;
  readonly hosts: { readonly from: ReadonlySet<string>; readonly to: string } | undefined;
  readonly paths: readonly (PathRule & { readonly status: Redirect["status"]; readonly query: "keep" | "drop" })[];
}

export interface Redirect {
  readonly status: 301 | 302 | 303 | 307 | 308;
  readonly location: string;
}

/** Prepares the rules of a route. */
export const redirectRules = ({ https, hosts, paths }: NonNullable<Actions["redirect"]>): RedirectRules => ({
  https,
  hosts: hosts && { from: new Set(hosts.from), to: hosts.to },
  paths: (paths ?? []).map((rule) => ({ ...pathRule(rule), status: rule.status, query: rule.query })),
});

/**
 * The redirect for `url` (normalised); undefined if there is none. `secure` is whether the client used TLS; it is
 * "unknown" in the local run, which only uses plain HTTP. If the scheme or host changes, methods other than GET and
 * HEAD get 308, because 301 does not preserve them.
 */
export function redirectOf(
  rules: RedirectRules,
  request: { readonly url: string; readonly method: string; readonly secure: "yes" | "no" | "unknown" },
): Redirect | undefined {
  const { protocol, host, hostname, pathname, search } = new URL(request.url);
  const scheme = rules.https && request.secure === "no" ? "https:" : protocol;
  const site = rules.hosts?.from.has(hostname) ? rules.hosts.to : host;
  for (const rule of rules.paths) {
    const target = targetOf(rule, pathname);
    if (target === undefined) continue;
    const base = target.startsWith("/") ? `${scheme}//${site}${target}` : target;
    return { status: rule.status, location: rule.query === "keep" ? base + search : base };
  }
  if (scheme === protocol && site === host) return undefined;
  const status = request.method === "GET" || request.method === "HEAD" ? 301 : 308;
  return { status, location: `${scheme}//${site}${pathname}${search}` };
}
