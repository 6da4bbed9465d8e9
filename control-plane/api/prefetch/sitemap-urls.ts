// Collects the URLs of a sitemap, or of all sitemaps below an index. Sitemaps come through the CDN, so nothing but
// configured origins is ever fetched. Each is read once, whatever cycles the indexes have. Every URL and sitemap that
// is left out is reported or counted.

import { LIMITS } from "../../../config/limits.ts";
import { bytes } from "../../../config/runtime/units.ts";
import { PREFETCH_LIMITS } from "./limits.ts";
import type { PrefetchLine } from "./lines.ts";
import type { Prefetch, PrefetchPorts } from "./ports.ts";
import { onSite, publicHostOf, type WrittenIn, warmFollowing } from "./site-urls.ts";
import { readSitemap, type Sitemap } from "./sitemap.ts";

/** The request whose sitemaps are read, and where their results go. */
export interface SitemapReading {
  readonly wanted: Prefetch;
  readonly ports: PrefetchPorts;
  readonly send: (line: PrefetchLine) => Promise<void>;
  readonly isTimeUp: () => boolean;
}

/** Adds the URLs of the sitemap `first` to `urls`, and returns how many were beyond the limit. */
export async function addSitemapUrls(first: string, urls: Set<string>, reading: SitemapReading): Promise<number> {
  const { ports, send, isTimeUp } = reading;
  const count = { read: 0, listed: 0, refused: 0, omitted: 0, unqueued: 0 };
  // The loop also visits the sitemaps that it adds.
  const sitemaps = new Set([first]);
  for (const url of sitemaps) {
    if (count.read > 0 && (urls.size + count.refused >= LIMITS.prefetchUrls || isTimeUp())) break;
    count.read += 1;
    const found = await fetchSitemap(url, reading);
    if (found.kind === "invalid") {
      count.refused += 1;
      await send({ kind: "no-sitemap", url, detail: found.detail });
      continue;
    }
    const { locations, omitted, source, publicHost } = found;
    const [into, most, beyond] =
      found.kind === "index"
        ? ([sitemaps, PREFETCH_LIMITS.sitemaps, "unqueued"] as const)
        : ([urls, LIMITS.prefetchUrls, "omitted"] as const);
    for (const location of locations) {
      const listed = onSite(location, source, ports);
      if (listed.kind !== "url") {
        count.refused += 1;
        await send(listed);
      } else if (into.size < most || into.has(listed.url)) into.add(listed.url);
      else count[beyond] += 1;
    }
    count[beyond] += omitted;
    if (found.kind === "urls") count.listed += locations.length;
    await send({ kind: "sitemap", url, locations: locations.length, omitted, publicHost });
  }
  const unread = sitemaps.size - count.read + count.unqueued;
  if (unread > 0) await send({ kind: "no-sitemap", url: first, detail: unreadText(unread) });
  else if (count.listed + count.refused === 0)
    await send({ kind: "no-sitemap", url: first, detail: "it lists no URLs" });
  return count.omitted;
}

const unreadText = (unread: number): string =>
  `the last ${unread} of its sitemaps are beyond the limits of one prefetch (${PREFETCH_LIMITS.sitemaps} sitemaps, ` +
  `${LIMITS.prefetchUrls} URLs, ${PREFETCH_LIMITS.prefetchMillis / 1000} s): prefetch them one by one`;

type FetchedSitemap =
  | Extract<Sitemap, { kind: "invalid" }>
  | (Exclude<Sitemap, { kind: "invalid" }> & { readonly source: WrittenIn; readonly publicHost: string | undefined });

async function fetchSitemap(first: string, { wanted, ports }: SitemapReading): Promise<FetchedSitemap> {
  const { from, after } = wanted;
  const keep = bytes(PREFETCH_LIMITS.sitemapBytes);
  const { url, warmed } = await warmFollowing({ url: first, keep, from, after }, ports);
  const invalid = (detail: string): FetchedSitemap => ({
    kind: "invalid",
    detail: url === first ? detail : `after a redirect to ${url}, ${detail}`,
  });
  if (warmed.kind === "passed-over") return invalid(`it may not be requested: ${warmed.reason}`);
  if (warmed.kind !== "answered") return invalid(warmed.detail);
  const { status, redirect, content, originHosts = [] } = warmed;
  if (redirect !== undefined) return invalid(`it redirects to ${redirect}, outside its site or the token's limits`);
  if (status !== 200) return invalid(`the response has status ${status}`);
  const tooLarge = `it has more than ${keep} bytes`;
  if (content === undefined) return invalid(tooLarge);
  const text = await ports.textOf(content, keep);
  if (text === undefined) return invalid(`${tooLarge}, or is not text in UTF-8 or UTF-16`);
  const sitemap = readSitemap(text, LIMITS.prefetchUrls);
  if (sitemap.kind === "invalid") return invalid(sitemap.detail);
  const publicHost = publicHostOf(sitemap.locations, ports);
  return { ...sitemap, publicHost, source: { url, otherNames: originHosts.concat(publicHost ?? []) } };
}
