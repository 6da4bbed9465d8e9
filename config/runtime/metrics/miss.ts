// Misses: the records of requests that missed the cache (push-schemas.ts). The advisor (edge/advice/) replays each
// under other settings. A record has names, a status and caching headers, but never the value of a cookie or of a
// request header. It travels to the meters in a list of `tops.ts`, so it is plain data in printable ASCII.

import type { Miss } from "./push-schemas.ts";

/** The longest JSON of a `Miss`. The longest URL and two dozen cookies fit. */
export const MISS_CHARACTERS = 1_536;

/** Merges two records of the same miss: the later one, with the earlier `firstAt`. */
export function joinMisses(a: Miss, b: Miss): Miss {
  const [earlier, later] = a.lastAt <= b.lastAt ? [a, b] : [b, a];
  return earlier.firstAt < later.firstAt ? { ...later, firstAt: earlier.firstAt } : later;
}
