// The task of a prefetch, and what it needs from its surroundings. The control API provides the ports
// (../prefetch.worker.ts), and tests provide fakes.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Chunks, Prefetched, PrefetchQuery } from "../../../config/runtime/prefetch.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { PrefetchLine } from "./lines.ts";

/** A validated request, with normalized URLs. */
export interface Prefetch {
  readonly urls: readonly string[];
  readonly sitemap?: string;
  /** How many of the sitemap's entries earlier requests have handled. */
  readonly skip?: number;
  /**
   * The regions to prefetch in. If undefined, each URL is prefetched in the region that would serve a client at `from`.
   */
  readonly regions: readonly RegionId[] | undefined;
  readonly from?: string;
  readonly after?: string;
  /** The request headers for every URL, by lower-case name. Sitemaps are requested without them. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

export interface PrefetchPorts {
  prefetchUrl(query: PrefetchQuery): Promise<Prefetched>;
  /** The text of a sitemap, decompressed if needed. Throws `InvalidSitemap` if the body is not text. */
  textOf(content: Chunks): AsyncIterable<string>;
  /** Whether the token may request this URL. */
  mayRequest(url: string): boolean;
  /** Replaces an alias in a normalized URL by its site's host. By default there are no aliases. */
  siteOf?(url: string): string;
  /** Whether clients can request this URL's host from this deployment. */
  isServed(url: string): boolean;
  now(): EpochMillis;
  /** Sends a line to the client. Never rejects. */
  send(line: PrefetchLine): Promise<"sent" | "disconnected">;
  /** How many fetches run at once. */
  readonly concurrency: number;
}
