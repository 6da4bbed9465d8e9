// Collects the URLs of a sitemap, or of all sitemaps below an index, as far as one request may. Sitemaps come through
// the CDN, so nothing but configured origins is ever fetched. Each is read once, whatever cycles the indexes have.
// Every URL and sitemap that is left out is reported, or left to a further request.

import { LIMITS } from "../../../config/limits.ts";
import type { PrefetchLine, Unread } from "./lines.ts";
import type { Prefetch, PrefetchPorts } from "./ports.ts";
import { onSite, prefetchFollowing, publicHostOf, type WrittenIn } from "./site-urls.ts";
import { InvalidSitemap, type Sitemap, SitemapReader } from "./sitemap.ts";

/** The maximum number of sitemaps that one request reads, including indexes. */
export const MAX_SITEMAPS = 256;
/** The deepest nesting of sitemap indexes. The protocol allows none, but sites have one or two levels. */
export const INDEX_DEPTH = 4;

/** The request whose sitemaps are read, and where their results go. */
export interface SitemapReading {
  readonly wanted: Prefetch;
  readonly ports: PrefetchPorts;
  readonly send: (line: PrefetchLine) => Promise<void>;
  readonly isTimeUp: () => boolean;
}

/**
 * Adds the URLs of the request's sitemap to `urls`. Returns where to continue in each sitemap or index that was not
 * finished.
 */
export async function addSitemapUrls(urls: Set<string>, reading: SitemapReading): Promise<Unread[]> {
  const { wanted, ports, send, isTimeUp } = reading;
  const sitemaps = new Set<string>();
  const unread: Unread[] = [];
  let [refused, pages] = [0, 0];
  const refuse = (line: PrefetchLine): Promise<void> => {
    refused += 1;
    return send(line);
  };
  const isFull = (): boolean => unread.length > 0 || urls.size + refused >= LIMITS.prefetchUrls;

  async function read(url: string, skip: number, depth: number): Promise<void> {
    sitemaps.add(url);
    const found = await fetchSitemap(url, skip, reading);
    if (found.kind === "invalid") return refuse({ kind: "no-sitemap", url, detail: found.detail });
    const { kind, locations, omitted, source, publicHost } = found;
    await send({ kind: "sitemap", url, locations: locations.length, omitted, publicHost });
    if (kind === "index" && depth === INDEX_DEPTH) {
      return refuse({ kind: "no-sitemap", url, detail: `it is an index within ${depth} others` });
    }
    if (kind === "urls") pages += locations.length;
    let taken = 0;
    for (const location of locations) {
      // At least one sitemap of an index is read, so that every request makes progress.
      const isOver = kind === "index" && taken > 0 && (sitemaps.size >= MAX_SITEMAPS || isTimeUp());
      if (isOver || isFull()) break;
      taken += 1;
      const listed = onSite(location, source, ports);
      if (listed.kind !== "url") await refuse(listed);
      else if (kind === "urls") urls.add(listed.url);
      else if (!sitemaps.has(listed.url)) await read(listed.url, 0, depth + 1);
    }
    const rest = locations.length + omitted - taken;
    if (rest > 0) unread.push({ sitemap: url, skip: skip + taken, locations: rest });
  }

  const { sitemap, skip = 0 } = wanted;
  if (sitemap === undefined) return [];
  await read(sitemap, skip, 0);
  if (skip + pages + refused + unread.length === 0) {
    await send({ kind: "no-sitemap", url: sitemap, detail: "it lists no URLs" });
  }
  return unread;
}

type FetchedSitemap =
  | { readonly kind: "invalid"; readonly detail: string }
  | (Sitemap & { readonly source: WrittenIn; readonly publicHost: string | undefined });

async function fetchSitemap(first: string, skip: number, { wanted, ports }: SitemapReading): Promise<FetchedSitemap> {
  const { from, after } = wanted;
  const { url, prefetched } = await prefetchFollowing({ url: first, keep: true, from, after }, ports);
  const invalid = (detail: string): FetchedSitemap => ({
    kind: "invalid",
    detail: url === first ? detail : `after a redirect to ${url}, ${detail}`,
  });
  if (prefetched.kind === "passed-over") return invalid(`it may not be requested: ${prefetched.reason}`);
  if (prefetched.kind !== "answered") return invalid(prefetched.detail);
  const { status, redirect, content, originHosts = [] } = prefetched;
  if (redirect !== undefined) return invalid(`it redirects to ${redirect}, outside its site or the token's limits`);
  if (content === undefined) return invalid(`the response has status ${status}`);
  const reader = new SitemapReader(skip, LIMITS.prefetchUrls);
  let sitemap: Sitemap;
  try {
    for await (const piece of ports.textOf(content)) reader.add(piece);
    sitemap = reader.end();
  } catch (error) {
    return invalid(error instanceof InvalidSitemap ? error.message : "the body ended early");
  }
  const publicHost = publicHostOf(sitemap.locations, ports);
  return { ...sitemap, publicHost, source: { url, otherNames: originHosts.concat(publicHost ?? []) } };
}
