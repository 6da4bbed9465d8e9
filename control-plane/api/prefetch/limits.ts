// Limits of a prefetch.

import { MiB } from "../../../config/runtime/units.ts";

export const PREFETCH_LIMITS = {
  /** Visits (a URL in a region) of one request. Each may take several of the 10,000 requests that an invocation has. */
  prefetchVisits: 500,
  /** No visit starts after this time; the remaining URLs are returned. */
  prefetchMillis: 240_000,
  /** Sitemaps of one prefetch, including indexes, and the bytes of each when decompressed. */
  sitemaps: 256,
  sitemapBytes: 8 * MiB,
  /** Layers of gzip around a sitemap: servers compress a `.gz` file once more. */
  sitemapCodings: 2,
  /** Redirects that are followed from one URL or sitemap. */
  prefetchRedirects: 5,
  /** Nesting of elements: a sitemap has three levels. */
  sitemapDepth: 8,
} as const;
