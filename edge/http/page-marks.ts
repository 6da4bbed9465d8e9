// The gate for `ttl.pageSeconds`. That setting covers pages whose origin never expected a cache, so a shard reads each of
// them first (shard/fetch/form-pages.ts), and marks it with the result. The marks are internal headers. So they reach
// every tier, every encoding and the disk with their body, and no visitor sees them.
// Invariant: a page is stored or renewed with that TTL only if it has the mark of a reading. Nothing else stands for one.
// An origin's or a hook's own mark is dropped on arrival (upstream/fetch-from-origin.worker.ts).

import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import { type DatedResponse, hasPageLifetime } from "./freshness.ts";
import type { Policy } from "./stored-response.ts";

/** Marks a whole page that was read, and may be shared. */
export const READ_MARK = `${INTERNAL_PREFIX}read`;
/** Marks a page that must not be shared: it has a form's token or a nonce, is blank, or could not be read. */
export const FORM_TOKEN_MARK = `${INTERNAL_PREFIX}form-token`;

/** Whether a response would get its TTL from `pageSeconds`, although it lacks the mark of a reading. */
export function lacksReading(response: DatedResponse, policy: Policy, url: string): boolean {
  // mutant: no-page-needs-a-reading
  return hasPageLifetime(response, policy, url) && !response.headers.has(READ_MARK);
}
