// Warns that a purged URL looks like another CDN's pattern, such as `/app*`, and so probably matches nothing. The purge
// is still accepted, because a page's URL can contain an asterisk.

import type { Scope } from "../../purge/event.ts";
import { whyPattern } from "../../purge/scope.ts";
import type { UnsignedReceipt } from "./receipts.ts";

/** Returns at most one warning, which names the first URL that looks like a pattern, and counts the others. */
export function wildcardWarnings(scopes: readonly Scope[]): NonNullable<UnsignedReceipt["warnings"]> {
  const urls = scopes.flatMap((scope) => (scope.kind === "url" ? [scope.url] : []));
  const [first, ...others] = urls.filter((url) => whyPattern(url) !== undefined);
  if (first === undefined) return [];
  const named = others.length === 0 ? first : `${first} and ${others.length} more`;
  return [{ code: "literal-asterisk", detail: `${named}: ${whyPattern(first)}.` }];
}
