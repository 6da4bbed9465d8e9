// What was observed of a request that missed the cache, and of its response: enough to decide about it again under other
// settings (edge/advice/). It has names, a status and caching headers, and never the value of a cookie or of a request
// header. It travels to the meters in a list of `tops.ts`, so it is plain data in printable ASCII.

import type { EpochMillis } from "../units.ts";

/** Characters of a miss as JSON. One with the longest URL and two dozen cookies fits. */
export const MISS_CHARACTERS = 1_536;

/** Requests for one URL that were alike, and got the same caching headers. */
export interface Miss {
  /** With the query parameters in the cache key. A long value is replaced by its hash. */
  readonly url: string;
  readonly route: string;
  /** As in config/runtime/explain/causes.ts. */
  readonly cause: string;
  /** The kind of content that was requested. */
  readonly wants: "asset" | "download" | "embedded" | "events" | "page";
  /** Its Accept begins with `text/html`, as when a browser opens a page. */
  readonly acceptsHtml?: true;
  /** The names of its cookies that may matter. That of an empty one ends with `=`. */
  readonly cookies: readonly string[];
  /** The names of its headers that a fill lacks. Those of every browser are listed only if they may matter. */
  readonly withheld: readonly string[];
  /** A hash of what else tells it from other requests for the URL, such as the values of the headers in `Vary`. */
  readonly variant: string;
  readonly status: number;
  /** The response's caching headers, by lower-case name. */
  readonly fields: Readonly<Record<string, string>>;
  /** The names of the cookies that the response sets. That of one which it deletes ends with `=`. */
  readonly setCookies: readonly string[];
  /** The body is known to change between equal requests, as with a nonce. */
  readonly isUnsteady?: true;
  readonly firstAt: EpochMillis;
  readonly lastAt: EpochMillis;
}

/** One miss for two that are alike. */
export function joinMisses(a: Miss, b: Miss): Miss {
  const [earlier, later] = a.lastAt <= b.lastAt ? [a, b] : [b, a];
  return earlier.firstAt < later.firstAt ? { ...later, firstAt: earlier.firstAt } : later;
}
