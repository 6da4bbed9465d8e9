// Limits of a prefetch.

import { KiB, MiB } from "../../../config/runtime/units.ts";

export const PREFETCH_LIMITS = {
  /** Visits (a URL in a region) of one request. Each may take several of the 10,000 requests that an invocation has. */
  prefetchVisits: 500,
  /** No visit starts after this time; the remaining URLs are returned. */
  prefetchMillis: 240_000,
  /** Sitemaps that one request reads, including indexes. */
  sitemaps: 256,
  /** Indexes within indexes. The protocol allows none, but sites have one or two. */
  indexDepth: 4,
  /** Bytes of a sitemap when decompressed: the protocol's limit. */
  sitemapBytes: 50 * MiB,
  /** Bytes that are decoded at a time. With gzip, they become a thousand times as many at most. */
  sitemapPieceBytes: 4 * KiB,
  /** Characters of one line, text, tag or comment. */
  sitemapTokenCharacters: 256 * KiB,
  /** Layers of gzip around a sitemap: servers compress a `.gz` file once more. */
  sitemapCodings: 2,
  /** Redirects that are followed from one URL or sitemap. */
  prefetchRedirects: 5,
  /** Nesting of elements: a sitemap has three levels. */
  sitemapDepth: 8,
} as const;
