// A nonce in a Content-Security-Policy names the scripts of one body, although the page's validators stay the same. If a
// browser or a cache joins the policy of one response with the body of another, no script runs. So a 304 never carries
// such a policy, and never replaces one.

import type { HeadersList } from "./headers-list.ts";

const POLICIES = ["content-security-policy", "content-security-policy-report-only"];

/** Whether the header `name` is a Content-Security-Policy with a nonce. */
export const isNoncePolicy = (headers: HeadersList, name: string): boolean =>
  POLICIES.includes(name) && /'nonce-/i.test(headers.get(name) ?? "");

export const hasNonce = (headers: HeadersList): boolean => POLICIES.some((name) => isNoncePolicy(headers, name));

/**
 * Whether a page has a Content-Security-Policy with a nonce in a `meta` element. The time is linear in the page's
 * length.
 */
export function hasNonceInMeta(html: string): boolean {
  for (const [tag] of html.matchAll(/<meta\s[^<>]*/gi)) {
    if (/content-security-policy/i.test(tag) && /nonce-/i.test(tag)) return true;
  }
  return false;
}
