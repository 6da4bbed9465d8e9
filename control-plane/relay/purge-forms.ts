// Translates the requests that programs send to Varnish into purges. docs/reference/migration.md lists the forms. Any other request
// is refused with the part that was not understood. It is never taken for a purge of its URL instead: most programs send
// their lists of tags to `/`, and would seem to work while they purge only the home page.

import type { Scope } from "../purge/event.ts";
import { type ParsedScope, parsePrefixScope, parseTagScope, parseUrlScope } from "../purge/scope.ts";
import { HEALTH_PATH } from "./health.ts";
import type { RequestHead } from "./request-head.ts";
import { hostsFor, type Sites, wholeCache } from "./sites.ts";
import { tagsOfList, tagsOfPattern } from "./tag-patterns.ts";

/** One scope to invalidate. */
export interface Purge {
  readonly scope: Scope;
  readonly severity: "hard" | "soft";
}

export type Translation =
  /** `ignored`: the request's invalid tags, which no cached response can have. */
  | { readonly kind: "purges"; readonly purges: readonly Purge[]; readonly ignored: readonly string[] }
  | { readonly kind: "refused"; readonly status: 400 | 403 | 405; readonly detail: string };

export const PURGE_METHODS: readonly string[] = ["PURGE", "BAN", "PURGEKEYS", "PURGETAGS"];

/** Headers with plain lists of tags. */
const LIST_HEADERS: readonly string[] = ["xkey", "xkey-purge", "xkey-softpurge", "surrogate-key"];
/**
 * Request headers that name the tags to purge as a regular expression, such as `a|b`. PURGETAGS requests put plain
 * lists there instead.
 */
const PATTERN_HEADERS: readonly string[] = [
  ...["cache-tags", "purge-cache-tags", "x-cache-tags", "x-cache-tags-pattern"],
  ...["apiplatform-ban-regex", "x-magento-tags-pattern"],
];
/** Matches header names that seem to select responses. A request with an unknown one is refused. */
const SELECTING_NAME = /\btags?\b|regex|pattern|xkey|surrogate-key|\bban\b/;
/** The pattern that matches all responses. */
const ALL = ".*";

const refused = (detail: string, status: 400 | 403 | 405 = 400): Translation => ({ kind: "refused", status, detail });
const unknownPattern = (name: string, value: string): Translation =>
  refused(`the relay does not know this pattern, and runs no regular expressions: ${name}: ${value}`);
const hard = (scopes: readonly Scope[]): Translation => ({
  kind: "purges",
  purges: scopes.map((scope) => ({ scope, severity: "hard" })),
  ignored: [],
});

/** The purges that a request calls for, or why it is refused. */
export function translate(head: RequestHead, sites: Sites): Translation {
  const { method, headers } = head;
  // Refuses requests from web pages. Browsers send `Origin` with every purge method, even if the page's own host name
  // resolves to this machine.
  if (headers.has("origin") || headers.has("sec-fetch-site")) return refused("web pages may not purge", 403);
  if (method === "CONNECT") {
    return refused("the relay reads only plain HTTP. In MediaWiki, set $wgInternalServer to an http:// URL", 405);
  }
  if (!PURGE_METHODS.includes(method)) {
    return refused(`the relay accepts only ${PURGE_METHODS.join(", ")}. Its health check is GET ${HEALTH_PATH}`, 405);
  }
  const isKnown = (name: string): boolean => LIST_HEADERS.includes(name) || PATTERN_HEADERS.includes(name);
  const unknown = [...headers.keys()].find((name) => SELECTING_NAME.test(name) && !isKnown(name));
  if (unknown !== undefined) return refused(`the relay does not know the header ${unknown}`);
  for (const name of ["x-url", "x-content-type"]) {
    const pattern = headers.get(name) ?? ALL;
    if (method === "BAN" && pattern !== ALL) return unknownPattern(name, pattern);
  }
  // Magento's deployments purge all pages of a pool of servers. Meridian knows no pools, so it purges the whole cache.
  if (method === "PURGE" && partsOf(head.target).path === "/" && headers.has("x-pool")) return hard(wholeCache(sites));
  const lists = [...headers].filter(([name]) => isKnown(name));
  if (lists.length > 0) return byTags(method, lists, sites);
  if (method === "PURGEKEYS" || method === "PURGETAGS") return refused("no header lists any tags");
  if (method === "PURGE" && headers.has("clear-cache")) return hard(wholeCache(sites));
  if (method === "BAN" && headers.has("x-url")) return byHosts(headers.get("x-host") ?? ALL, sites);
  return byTarget(head, sites);
}

function byTags(method: string, lists: readonly (readonly [string, string])[], sites: Sites): Translation {
  const purges: Purge[] = [];
  const ignored: string[] = [];
  for (const [name, value] of lists) {
    const isPattern = PATTERN_HEADERS.includes(name) && method !== "PURGETAGS";
    if (isPattern && value === ALL) return hard(wholeCache(sites));
    const tags = isPattern && value !== "" ? tagsOfPattern(value) : tagsOfList(value);
    if (tags === undefined) return unknownPattern(name, value);
    for (const tag of tags) {
      const parsed = parseTagScope(tag);
      if (parsed.kind === "invalid") ignored.push(tag);
      else purges.push({ scope: parsed.scope, severity: name === "xkey-softpurge" ? "soft" : "hard" });
    }
  }
  if (purges.length > 0) return { kind: "purges", purges, ignored };
  return refused(`${lists.map(([name]) => name).join(", ")} lists no tag of 1 to 1,024 visible ASCII characters`);
}

/** FOSHttpCache's ban of all URLs, on all hosts or on `^(a.example|b.example)$`. */
function byHosts(pattern: string, sites: Sites): Translation {
  if (pattern === ALL) return hard(wholeCache(sites));
  const named = tagsOfPattern(/^\^\((.+)\)\$$/.exec(pattern)?.[1] ?? "");
  return named === undefined ? unknownPattern("x-host", pattern) : onHosts(named, sites, "/", parsePrefixScope);
}

/**
 * Splits a request target. Clients of a proxy send a whole URL, whose host (`proxied`) overrides `Host` (RFC 9112
 * section 3.2.2).
 */
function partsOf(target: string): { readonly proxied: string | undefined; readonly path: string } {
  const [, proxied, rest = target] = /^https?:\/\/([^/?]+)(.*)$/i.exec(target) ?? [];
  return { proxied, path: proxied !== undefined && !rest.startsWith("/") ? `/${rest}` : rest };
}

function byTarget({ method, target, headers }: RequestHead, sites: Sites): Translation {
  const { proxied, path } = partsOf(target);
  if (!path.startsWith("/")) return refused("the target is neither a path nor a URL");
  const named = [proxied ?? headers.get("host")];
  const how = headers.get("x-purge-method")?.toLowerCase() ?? "default";
  if (!["default", "exact", "regex"].includes(how)) return unknownPattern("x-purge-method", how);
  // MediaWiki uses the relay as a proxy, and does not escape an asterisk in a page's title.
  const hasWildcard = proxied === undefined && /^[^?]*\*/.test(path);
  if (method === "PURGE" && how !== "regex" && !hasWildcard) {
    return onHosts(named, sites, path.replace(/^([^?]*\/)\*$/, "$1%2A"), parseUrlScope);
  }
  const folder = /^([^\\^$|?*+()[\]{}]*\/)\.?\*$/.exec(path)?.[1];
  return folder === undefined ? unknownPattern("path", path) : onHosts(named, sites, folder, parsePrefixScope);
}

function onHosts(
  named: readonly (string | undefined)[],
  sites: Sites,
  path: string,
  parse: (text: string) => ParsedScope,
): Translation {
  const scopes: Scope[] = [];
  for (const name of named) {
    const hosts = hostsFor(sites, name);
    if (hosts.length === 0) {
      const error = name ? `${name} is not a host that visitors use` : "the request names no host";
      return refused(`${error}. Start the relay with --site and the site's public URL`);
    }
    for (const host of hosts) {
      const parsed = parse(`//${host}${path}`);
      if (parsed.kind === "invalid") return refused(parsed.detail);
      scopes.push(parsed.scope);
    }
  }
  return hard(scopes);
}
