// Limits of the comparison of a site with and without Meridian.

import { MiB } from "../../../../../config/runtime/units.ts";

export const SITE_LIMITS = {
  /** URLs in all, with the targets of redirects. Each costs 12 requests, or 18 if it shows a difference. */
  comparedUrls: 11,
  /** Pages and files that are taken from the first page's links. */
  comparedPages: 4,
  comparedFiles: 4,
  /** How much of a body is read, after decoding. */
  comparedBytes: 1 * MiB,
  /** Cookies of one visitor: browsers keep at least as many for a site (RFC 6265 section 6.1). */
  comparedCookies: 50,
  /** No further URL is begun after this time. */
  comparisonMillis: 60_000,
} as const;
