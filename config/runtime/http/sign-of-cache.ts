// Detects from a response's headers that a cache in front of the origin served it. Such a response may be older than
// the request for it. A miss is no sign, nor is `Age: 0`, which some origins send themselves. A cache that reports
// nothing cannot be recognized.

/** The headers of a response, by lower-case name; several lines of one header joined by commas. */
export interface ReadableHeaders {
  get(name: string): string | undefined;
}

/**
 * Whether `X-Cache` or a similar header reports a stored response.
 * Examples: `HIT`, `Hit from cloudfront`, `MISS, HIT`, `TCP_REFRESH_HIT`.
 */
const saysStored = (value: string): boolean =>
  /(?:^|[^a-z]|refresh)(?:hit|stale|updating|revalidated)\b/i.test(value.replace(/ from [^,]*/gi, ""));

const SIGNS: readonly (readonly [header: string, shows: (value: string) => boolean])[] = [
  ["cache-status", (value) => membersOf(value).some(isFromStore)],
  ["cf-cache-status", saysStored],
  ["x-cache", saysStored],
  // The usual name for nginx's `$upstream_cache_status`.
  ["x-cache-status", saysStored],
  // Only a cache adds an age (RFC 9111 section 5.1).
  ["age", (value) => Number.parseInt(value, 10) > 0],
];

/** The header that shows that a cache gave the response, as `name: value`; undefined if none does. */
export function signOfCache(headers: ReadableHeaders): string | undefined {
  for (const [header, shows] of SIGNS) {
    const value = headers.get(header);
    if (value !== undefined && shows(value)) return `${header}: ${value}`;
  }
  return undefined;
}

/**
 * The parameters of each member of `Cache-Status` (RFC 9211 section 2). Quoted strings are emptied first, because they
 * may contain any delimiter.
 */
const membersOf = (value: string): readonly ReadonlySet<string>[] =>
  value
    .replace(/"(?:\\.|[^"\\])*"/g, '""')
    .split(",")
    .map((member) => new Set(member.split(";").map((parameter) => parameter.trim())));

/**
 * Whether a member of `Cache-Status` reports a stored body: a hit, or a stale response that the origin confirmed (RFC
 * 9211 sections 2.1 to 2.3).
 */
const isFromStore = (parameters: ReadonlySet<string>): boolean =>
  parameters.has("hit") ||
  parameters.has("hit=?1") ||
  (parameters.has("fwd=stale") && parameters.has("fwd-status=304"));
