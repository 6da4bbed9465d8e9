// Remembers what a pure function makes of short texts that recur in nearly every request, such as the names of fields
// and cookies. Clients choose these texts, so their number and length are limited. Beyond that, a call costs what it
// would cost without this file.

import { LIMITS } from "../limits.ts";
import { ownCopy } from "./own-copy.ts";

/** `derive`, called once for each text. All callers share its results, which must not be changed. */
export function memoized<Result extends NonNullable<unknown>>(
  derive: (text: string) => Result,
): (text: string) => Result {
  const results = new Map<string, Result>();
  return (text) => {
    if (text.length > LIMITS.memoizedCharacters) return derive(text);
    const known = results.get(text);
    if (known !== undefined) return known;
    if (results.size >= LIMITS.memoizedTexts) results.clear();
    const own = ownCopy(text);
    const result = derive(own);
    results.set(own, result);
    return result;
  };
}
