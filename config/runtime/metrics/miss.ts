// The record of a request that missed the cache, and of its response. The advisor (edge/advice/) uses it to replay the
// miss under other settings. It has names, a status and caching headers, but never the value of a cookie or of a
// request header. It travels to the meters in a list of `tops.ts`, so it is plain data in printable ASCII.

import type { EpochMillis } from "../units.ts";

/** The longest JSON of a `Miss`. The longest URL and two dozen cookies fit. */
export const MISS_CHARACTERS = 1_536;

/** The record of similar requests for one URL that missed the cache and got the same caching headers. */
export interface Miss {
  /** The URL, with the query parameters that are in the cache key. A long value is replaced by its hash. */
  readonly url: string;
  readonly route: string;
  /** Why the request missed, as in config/runtime/explain/causes.ts. */
  readonly cause: string;
  /** The kind of content that was requested. */
  readonly wants: "asset" | "download" | "embedded" | "events" | "page";
  /** The request's Accept begins with `text/html`, as when a browser opens a page. */
  readonly acceptsHtml?: true;
  /** The names of the request's cookies that may affect the response. An empty cookie's name ends with `=`. */
  readonly cookies: readonly string[];
  /**
   * The names of the request's headers that a fill would not send. Headers that all browsers send are listed only if
   * they may affect the response.
   */
  readonly withheld: readonly string[];
  /**
   * A hash of the request values that select a variant of the URL: the headers in `Vary` and cookies in the key, for
   * example.
   */
  readonly variant: string;
  readonly status: number;
  /** The response's caching headers, by lower-case name. */
  readonly fields: Readonly<Record<string, string>>;
  /** The names of the cookies that the response sets. A deleted cookie's name ends with `=`. */
  readonly setCookies: readonly string[];
  /** The body is known to change between equal requests, as with a nonce. */
  readonly isUnsteady?: true;
  readonly firstAt: EpochMillis;
  readonly lastAt: EpochMillis;
}

/** Merges two records of the same miss: the later one, with the earlier `firstAt`. */
export function joinMisses(a: Miss, b: Miss): Miss {
  const [earlier, later] = a.lastAt <= b.lastAt ? [a, b] : [b, a];
  return earlier.firstAt < later.firstAt ? { ...later, firstAt: earlier.firstAt } : later;
}
