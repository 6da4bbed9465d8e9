// Which URLs (RFC 9111 section 4.4) and groups (RFC 9875) a response to an unsafe method invalidates, and which methods
// are safe (RFC 9110 section 9.2). Unknown methods are unsafe. Only URLs and groups of the same origin are invalidated,
// so that one site cannot remove another's entries.

import { groupsIn } from "../../config/runtime/http/tag-headers.ts";
import { type Aliases, withoutAlias } from "../../config/runtime/url/host-aliases.ts";
import type { HeadersList } from "./headers-list.ts";

/** The maximum number of cache groups that one response may invalidate. Each costs a search of all entries. */
export const INVALIDATED_GROUPS = 32;

/** Safe methods in the IANA registry; all others are unsafe. */
const SAFE: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "TRACE", "QUERY", "PROPFIND", "REPORT", "SEARCH"]);
const IDEMPOTENT: ReadonlySet<string> = new Set([...SAFE, "PUT", "DELETE"]);

/** Whether a method is safe, that is, requests no change (RFC 9110 section 9.2.1). Methods are case-sensitive. */
export const isSafe = (method: string): boolean => SAFE.has(method);

/**
 * Whether repeating a request has the same effect as sending it once (RFC 9110 section 9.2.2), so that it may be
 * retried.
 */
export const isIdempotent = (method: string): boolean => IDEMPOTENT.has(method);

/**
 * The URLs whose stored responses a response invalidates. For a successful unsafe method these are the target and the
 * same-origin URLs in `Location` and `Content-Location`, where an alias counts as its site. Absolute, without fragments
 * and duplicates; none if the request failed.
 */
export function invalidatedUrls(
  method: string,
  status: number,
  url: string,
  response: HeadersList,
  aliases: Aliases = {},
): string[] {
  if (!isChange(method, status)) return [];
  const urls = new Set<string>([url]);
  const { origin } = new URL(url);
  for (const name of ["location", "content-location"]) {
    const reference = response.get(name);
    if (reference === undefined || !URL.canParse(reference, url)) continue;
    const named = new URL(reference, url);
    named.hash = "";
    const onSite = withoutAlias(aliases, named.href);
    if (named.origin === origin || onSite.startsWith(`${origin}/`)) urls.add(onSite);
  }
  return [...urls];
}

/**
 * The URL that WebDAV's COPY or MOVE writes to (RFC 4918 section 10.3); none if it belongs to another site. The client
 * may know the site by an alias, which is then its `Host`.
 */
export function destinationUrls(method: string, url: string, request: HeadersList): string[] {
  const reference = method === "COPY" || method === "MOVE" ? request.get("destination") : undefined;
  if (reference === undefined || !URL.canParse(reference, url)) return [];
  const { host, pathname, search } = new URL(reference, url);
  const site = new URL(url);
  return host === site.host || host === request.get("host")?.toLowerCase() ? [site.origin + pathname + search] : [];
}

/**
 * The groups that a response invalidates with `Cache-Group-Invalidation` (RFC 9875 section 3), which applies to unsafe
 * methods only. A failed request invalidates nothing. More groups than the limit are ignored: such a response is more
 * likely broken than intended.
 */
export function invalidatedGroups(method: string, status: number, response: HeadersList): string[] {
  if (!isChange(method, status)) return [];
  const groups = [...new Set(groupsIn(response.get("cache-group-invalidation")))];
  return groups.length > INVALIDATED_GROUPS ? [] : groups;
}

/** Whether the request was unsafe and succeeded (RFC 9111 section 4.4: a non-error response). */
export const isChange = (method: string, status: number): boolean => !isSafe(method) && status >= 200 && status < 400;
