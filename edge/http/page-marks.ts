// The internal headers (*marks*) that record whether a page is safe to cache under `ttl.pageSeconds`. That setting
// covers origins that never expected a cache, so a shard first scans each page for form tokens
// (shard/fetch/form-pages.ts). The mark stays with the body in every tier, every encoding and on disk. No visitor sees
// it.
// Invariant: a page is stored or renewed with that TTL only if it has `READ_MARK`; nothing else proves a scan. A mark
// that an origin or a hook sends is dropped on arrival (upstream/fetch-from-origin.worker.ts).

import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import { type DatedResponse, hasPageLifetime } from "./freshness.ts";
import type { Policy } from "./stored-response.ts";

/** Marks a page that a shard has scanned in full for form tokens, and found safe to share. */
export const READ_MARK = `${INTERNAL_PREFIX}read`;
/** Marks a page that must not be shared: it has a form's token or a nonce, is blank, or could not be read. */
export const FORM_TOKEN_MARK = `${INTERNAL_PREFIX}form-token`;

/**
 * Whether a response would get its TTL from `pageSeconds`, but has not passed the scan for form tokens (`READ_MARK`).
 */
export function lacksReading(response: DatedResponse, policy: Policy, url: string): boolean {
  // mutant: no-page-needs-a-reading
  return hasPageLifetime(response, policy, url) && !response.headers.has(READ_MARK);
}
