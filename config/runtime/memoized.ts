// Caches the results of pure functions for short texts that recur in nearly every request, such as the names of headers
// and cookies. Clients choose these texts, so the cache limits their number and length. Beyond the limits, the function
// simply runs again. A result derived from a part of the configuration lives as long as that part.

import { ownCopy } from "./own-copy.ts";

/**
 * How many texts a memoized function caches: more than a site's header and cookie names. At `MEMOIZED_CHARACTERS` each,
 * they fit in 100 KB.
 */
export const MEMOIZED_TEXTS = 512;
export const MEMOIZED_CHARACTERS = 64;

/** Wraps `derive` to cache its result for each short text. Callers share the results, and must not change them. */
export function memoized<Result extends NonNullable<unknown>>(
  derive: (text: string) => Result,
): (text: string) => Result {
  const results = new Map<string, Result>();
  return (text) => {
    if (text.length > MEMOIZED_CHARACTERS) return derive(text);
    const known = results.get(text);
    if (known !== undefined) return known;
    if (results.size >= MEMOIZED_TEXTS) results.clear();
    const own = ownCopy(text);
    const result = derive(own);
    results.set(own, result);
    return result;
  };
}

/**
 * Wraps `derive` to cache its result for each immutable object, such as a route. A result lives as long as its object.
 */
export function memoizedFor<Of extends object, Result extends NonNullable<unknown>>(
  derive: (of: Of) => Result,
): (of: Of) => Result {
  const results = new WeakMap<Of, Result>();
  return (of) => {
    const known = results.get(of);
    if (known !== undefined) return known;
    const result = derive(of);
    results.set(of, result);
    return result;
  };
}
