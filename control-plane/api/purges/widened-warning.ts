// Warns that a purge has made its hub replace older scopes by wider ones (control-plane/purge/fold.ts). The purge does
// all that it should, but the origin will get requests for pages that nobody has named.

import type { TokenRecord } from "../../access/access.ts";
import { mayPurge } from "../../access/token-limits.ts";
import type { Scope } from "../../purge/event.ts";
import type { UnsignedReceipt } from "./receipts.ts";

/** Returns warnings about the widened scopes. They name a host or tag only if the token may purge it. */
export function widenedWarnings(
  widened: readonly Scope[],
  token: TokenRecord,
): NonNullable<UnsignedReceipt["warnings"]> {
  const nameOf = (scope: Scope): string => {
    if (scope.kind === "tag") return mayPurge(token, scope) ? `all tags ${scope.tag}` : "all tags of one kind";
    if (scope.kind === "host") return mayPurge(token, scope) ? `the whole host ${scope.host}` : "a whole host";
    return "everything";
  };
  return [...new Set(widened.map(nameOf))].map((name) => ({
    code: "widened",
    detail: `Too many scopes were purged to keep them apart, so older ones were widened to ${name}. Pages that no purge has named may be fetched again. A prefix or a tag covers many pages with one scope.`,
  }));
}
