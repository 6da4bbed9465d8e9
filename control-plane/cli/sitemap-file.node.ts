// Reads a sitemap that `prefetch` gets as a file, with the API's own parser. If the file is a sitemap index, the API
// fetches the sitemaps that it lists.

import { statSync } from "node:fs";
import { normalizeUrl } from "../../config/runtime/url/normal-url.ts";
import { InvalidSitemap, type Sitemap, SitemapReader } from "../api/prefetch/sitemap.ts";
import { LIST_LIMITS } from "../lists/limits.ts";
import { quoted } from "../lists/scopes.ts";

/**
 * Whether a value of `--sitemap` names a file or standard input. A value such as `/sitemap.xml` counts as a URL path.
 */
export function namesFile(text: string): boolean {
  if (/^\s*(?:https?:|\/\/|\/[^/]*$)/i.test(text)) return false;
  if (!text.startsWith("/")) return true;
  try {
    return !statSync(text).isDirectory();
  } catch {
    return false;
  }
}

/**
 * Whether a text is XML with a sitemap's root element. A leading `<` is not enough, because a list may begin with a
 * comment.
 */
export const seemsSitemap = (text: string): boolean =>
  /^\s*</.test(text) && /<(?:\w+:)?(?:urlset|sitemapindex)[\s/>]/.test(text);

export interface SavedSitemap extends Pick<Sitemap, "kind" | "locations"> {
  /** The host of the sitemap's URLs, if they share one. */
  readonly host: string | undefined;
}

/** A parsed sitemap, or why it is invalid, as a clause such as "it is empty". */
export type ReadSitemap = SavedSitemap | { readonly kind: "invalid"; readonly detail: string };

/** Replaces the scheme and host of a sitemap's URLs with `site`, the address of a local run. */
export const onLocalSite = (saved: SavedSitemap, site: string): SavedSitemap => ({
  ...saved,
  locations: saved.locations.map((url) => url.replace(/^[^/]*\/\/[^/?#]*/, site)),
});

const invalid = (detail: string): ReadSitemap => ({ kind: "invalid", detail });

/** Parses a sitemap. One invalid URL makes all of it invalid. */
export function readSitemap(text: string): ReadSitemap {
  if (text.trim() === "") return invalid("it is empty");
  const reader = new SitemapReader(0, LIST_LIMITS.listItems);
  try {
    reader.add(text);
    const { kind, locations, omitted } = reader.end();
    if (omitted > 0) return invalid(`it has more than ${LIST_LIMITS.listItems} locations; split it`);
    if (locations.length === 0) return invalid("it lists no URLs");
    const hosts = new Set<string>();
    for (const location of locations) {
      const normal = normalizeUrl(location);
      if (normal.kind === "invalid") return invalid(`${quoted(location)}: ${normal.detail}`);
      hosts.add(new URL(normal.url).host);
    }
    return { kind, locations, host: hosts.size === 1 ? [...hosts][0] : undefined };
  } catch (error) {
    if (error instanceof InvalidSitemap) return invalid(error.message);
    throw error;
  }
}
