// Translates between the site's name, which clients use, and the names of its origins. Response headers that name an
// origin are rewritten to name the site. A request that a page of the site has made is presented to the origin as
// coming from its own page, so that it passes checks against request forgery. Bodies are never rewritten. Invariants:
// an `Origin` or `Referer` of another site is never changed. The results depend only on the configuration and on the
// request that the origin gets, so they may be stored.
// The origins' names are the `url` and `host` of each server of the route, unless a route's `match.hosts` has them.
// A redirect to HTTPS stays one, and one that would point to itself is not changed.

import { withoutAlias, withoutPort } from "../../config/runtime/url/host-aliases.ts";
import { originGroup } from "../../config/schema/origin-group.ts";
import { hostSeenBy, presentedName, THIS_MACHINE } from "../../config/schema/presented-name.ts";
import type { Config, Origin, Route } from "../../config/schema/schema.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { isSafe } from "../http/invalidate.ts";
import { clientPath } from "./rewrite.ts";

/** The parts of a request to an origin that are needed to translate host names. */
export interface NamedRequest {
  readonly config: Pick<Config, "aliases" | "origins" | "routes">;
  readonly route: Route;
  readonly origin: Origin;
  /** The client's scheme, and the site's host, which is not an alias. */
  readonly site: { readonly scheme: string; readonly host: string };
  readonly method: string;
  /** Path and query, before the route's rewrites. */
  readonly target: string;
}

/**
 * Rewrites `Origin` and `Referer` to the name that the origin expects, in an unsafe request or a WebSocket handshake
 * from a page of the site. `X-Forwarded-Host` gets that name too, because some servers check against it instead of
 * `Host`.
 */
export function presentAsSameOrigin(headers: HeadersList, { config, route, origin, site, method }: NamedRequest): void {
  if (isSafe(method) && !headers.has("upgrade")) return;
  const own = `${site.scheme}://${site.host}`;
  const restOnSite = (value: string | undefined): string | undefined => {
    const parts = partsOfReference(value ?? "");
    const isOwn = parts && withoutAlias(config.aliases, `${parts.scheme}://${parts.host}/`) === `${own}/`;
    return isOwn ? parts.rest : undefined;
  };
  const page = restOnSite(headers.get("referer"));
  if (headers.has("origin") ? restOnSite(headers.get("origin")) !== "" : page === undefined) return;

  const { scheme, host } = presentedName(origin, route, site);
  const presented = `${scheme}://${host}`;
  if (headers.has("origin")) headers.set("origin", presented);
  if (page !== undefined) headers.set("referer", presented + page);
  if (presented === own) return;
  headers.set("x-forwarded-host", host);
  headers.set("x-forwarded-proto", scheme);
  const client = (headers.get("forwarded") ?? "").split(";").filter((pair) => pair.startsWith("for="));
  headers.set("forwarded", [...client, `host="${host}"`, `proto=${scheme}`].join(";"));
}

/** Rewrites the URLs and cookies in an origin's response headers for clients of the site. */
export function nameSite(headers: HeadersList, status: number, request: NamedRequest): void {
  const cookies = headers.all("set-cookie");
  if (cookies.length === 0 && !hasReferences(headers)) return;
  const hosts = originHosts(request);
  // A redirect to the same URL does not loop if it sets a cookie, because the next request then differs.
  const mayLoop = status >= 300 && status < 400 && isSafe(request.method) && cookies.length === 0;
  const { site, target } = request;
  rewriteReferences(headers, (reference, name) => {
    const rewritten = siteReference(reference, hosts, request);
    const isSameUrl = rewritten === target || rewritten === `${site.scheme}://${site.host}${target}`;
    if (name !== "location" || !mayLoop || !isSameUrl) return rewritten;
    // The rewritten redirect would point to itself. The origin wants https or its own host name, so preserve that.
    return site.scheme === "http" && /^https:/i.test(reference) ? `https://${site.host}${target}` : reference;
  });
  headers.delete("set-cookie");
  for (const cookie of cookies) headers.append("set-cookie", siteCookie(cookie, hosts, request));
}

/**
 * Adapts a response's headers to the host name that this client used. Redirects use that name, because the client's
 * cookies belong to it. `Access-Control-Allow-Origin` is rewritten only for requests from the site's own pages: pages
 * on the origin's host may need the original value to load fonts and scripts.
 */
export function nameForClient(
  headers: HeadersList,
  sent: { readonly url: string; readonly headers: HeadersList },
  { config, route, host }: Pick<NamedRequest, "config" | "route"> & { readonly host: string },
): void {
  const requestedHost = hasReferences(headers) ? partsOfReference(sent.url)?.host : undefined;
  if (requestedHost !== undefined && requestedHost !== host) {
    rewriteReferences(headers, (reference) => {
      const parts = partsOfReference(reference);
      return parts?.host === host ? `${parts.scheme}://${requestedHost}${parts.rest}` : reference;
    });
  }
  const from = sent.headers.get("origin");
  if (from === undefined) return;
  const page = partsOfReference(from);
  const allowed = partsOfReference(headers.get("access-control-allow-origin") ?? "");
  if (page?.rest !== "" || allowed === undefined || !sent.url.startsWith(`${page.scheme}:`)) return;
  const isOwnPage = withoutAlias(config.aliases, `//${page.host}/`) === `//${host}/`;
  const site = { scheme: page.scheme, host };
  if (isOwnPage && (allowed.host === host || originHosts({ config, route, site }).has(allowed.host)))
    headers.set("access-control-allow-origin", from);
}

/** The hosts by which the origins of a route may call themselves, except those of other sites that are served here. */
function originHosts({ config, route, site }: Pick<NamedRequest, "config" | "route" | "site">): ReadonlySet<string> {
  const hosts = originGroup(route.origin, config).flatMap((name) => {
    const origin = config.origins[name] as Origin;
    const { hostname, port } = new URL(origin.url);
    const seen = hostSeenBy(origin, site.host);
    // nginx builds its own URLs from the name in `Host` and the port on which it listens, so that pair counts too.
    const names = [withoutPort(seen), ...(THIS_MACHINE.includes(hostname) ? THIS_MACHINE : [hostname])];
    return [seen, ...names.map((each) => (port === "" ? each : `${each}:${port}`))];
  });
  const isServed = (host: string): boolean => config.routes.some(({ match }) => match.hosts?.includes(host));
  return new Set(hosts.filter((host) => host === site.host || !isServed(host)));
}

function siteReference(reference: string, hosts: ReadonlySet<string>, request: NamedRequest): string {
  const { route, origin, site, target } = request;
  if (/^\/(?![/\\])/.test(reference)) return clientPath(route, target, reference);
  const parts = partsOfReference(reference.startsWith("//") ? `${site.scheme}:${reference}` : reference);
  if (parts === undefined || !hosts.has(parts.host)) return reference;
  // Keep `https` if the origin demands it. If the URL only repeats how the origin is reached, use the client's scheme.
  const requiresTls = parts.scheme === "https" && (parts.host === site.host || /^http:/i.test(origin.url));
  return `${requiresTls ? "https" : site.scheme}://${site.host}${clientPath(route, target, parts.rest)}`;
}

/**
 * Adapts a `Set-Cookie` to the site. It removes an origin's `Domain`, for which browsers would refuse the cookie (RFC
 * 6265 section 5.3), and maps `Path` back through the rewrite.
 */
function siteCookie(cookie: string, hosts: ReadonlySet<string>, { route, site, target }: NamedRequest): string {
  return cookie
    .replace(/;\s*domain\s*=([^;]*)/gi, (attribute, value: string) => {
      const domain = withoutPort(value.trim().toLowerCase().replace(/^\./, ""));
      const covers = (host: string): boolean => `.${withoutPort(host)}`.endsWith(`.${domain}`);
      const suitsSite = covers(site.host) && !THIS_MACHINE.includes(domain);
      return !suitsSite && [...hosts].some(covers) ? "" : attribute;
    })
    .replace(/(;\s*path\s*=\s*)(\/[^;\s]+)/gi, (_attribute, name: string, path: string) => {
      if (path.endsWith("/")) return name + clientPath(route, target, path);
      return name + (clientPath(route, target, `${path}/`).slice(0, -1) || "/");
    });
}

// The URLs in response headers: `Location` and `Content-Location` (RFC 9110 sections 10.2.2 and 8.7), `Link` (RFC 8288)
// and `Refresh` (HTML). They are found and replaced as text, so everything else in a header keeps its spelling: a path
// or a query may be signed.

/** For each header, a pattern whose groups are the text before a URL, and the URL. */
const PATTERNS: ReadonlyMap<string, RegExp> = new Map([
  ["location", /^()(.+)/],
  ["content-location", /^()(.+)/],
  ["refresh", /^([\d.]+[\s;,]+(?:url\s*=\s*)?["']?)([^"']+)/i],
  // The first alternative skips quoted parameters, which may contain angle brackets.
  ["link", /"(?:[^"\\]|\\.)*"?|(<)([^<>]*)/g],
]);

/** Whether a response has a header with URLs. */
function hasReferences(headers: HeadersList): boolean {
  for (const [name] of headers) if (PATTERNS.has(name)) return true;
  return false;
}

/** Replaces each URL, absolute or relative, in place. `rewrite` also gets the name of the header. */
function rewriteReferences(headers: HeadersList, rewrite: (reference: string, name: string) => string): void {
  for (const [name, pattern] of PATTERNS) {
    const value = headers.get(name);
    const rewritten = value?.replace(pattern, (whole, before: string, reference: string | undefined) =>
      reference === undefined ? whole : before + rewrite(reference, name),
    );
    if (rewritten !== undefined && rewritten !== value) headers.set(name, rewritten);
  }
}

/** An absolute URL: scheme and host in their normal spelling, and the rest as it was written. */
interface ReferenceParts {
  readonly scheme: string;
  readonly host: string;
  readonly rest: string;
}

/** The parts of an http or https URL; undefined for other text, and for a URL with a user name. */
function partsOfReference(reference: string): ReferenceParts | undefined {
  const [start] = /^https?:\/\/[^/?#\\@\s]+(?=[/?#]|$)/i.exec(reference) ?? [];
  if (start === undefined || !URL.canParse(start)) return undefined;
  const { protocol, host } = new URL(start);
  return { scheme: protocol.slice(0, -1), host, rest: reference.slice(start.length) };
}
