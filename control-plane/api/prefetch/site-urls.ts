// Turns the URLs that an origin writes, in sitemaps and redirects, into those that clients request. An origin may call
// the site by its own host, or by a public one that this deployment does not serve, as in a local run. Every result has
// the host that the caller requested, so nothing that an origin writes can direct a prefetch to another site.

import type { Prefetched, PrefetchQuery } from "../../../config/runtime/prefetch.ts";
import { normalizeUrl, pathStart, withTarget, writtenTarget } from "../../../config/runtime/url/normal-url.ts";
import type { PrefetchPorts } from "./ports.ts";

/** The maximum number of redirects to follow from one URL or sitemap. */
export const PREFETCH_REDIRECTS = 5;

/** The response (a sitemap or a redirect) that contained a URL. */
export interface WrittenIn {
  readonly url: string;
  /** Other names that the origin may use for the host of `url`, such as its own host. */
  readonly otherNames: readonly string[];
}

export type SiteUrl =
  | { readonly kind: "url"; readonly url: string }
  | { readonly kind: "passed-over"; readonly url: string; readonly reason: "other-host" | "token" }
  | { readonly kind: "failed"; readonly url: string; readonly detail: string };

/**
 * Maps an absolute URL from a sitemap or a redirect to the URL that clients request, keeping the spelling of its path
 * and query. Otherwise returns why it is skipped.
 */
export function onSite(written: string, { url: source, otherNames }: WrittenIn, ports: PrefetchPorts): SiteUrl {
  const normal = normalizeUrl(written);
  if (normal.kind === "invalid") return { kind: "failed", url: written.slice(0, 200), detail: normal.detail };
  const [site, named] = [new URL(source), new URL(normal.url)];
  const canonical = ports.siteOf?.(normal.url) ?? normal.url;
  if (new URL(canonical).host !== site.host && !otherNames.includes(named.host)) {
    return { kind: "passed-over", url: canonical, reason: "other-host" };
  }
  // An origin that is contacted without TLS writes `http:` even if clients use `https:`.
  const isExact = named.host === site.host && named.protocol === "https:";
  const url = isExact ? normal.url : site.origin + normal.url.slice(pathStart(normal.url));
  if (!ports.mayRequest(url)) return { kind: "passed-over", url, reason: "token" };
  return { kind: "url", url: withTarget(url, writtenTarget(written)) };
}

/**
 * Returns the host that all these URLs share, if this deployment does not serve it. It is taken for the site's public
 * name.
 */
export function publicHostOf(urls: readonly string[], ports: PrefetchPorts): string | undefined {
  const valid = urls.filter((url) => normalizeUrl(url).kind === "url");
  const [host, ...others] = new Set(valid.map((url) => new URL(url).host));
  return valid[0] === undefined || others.length > 0 || ports.isServed(valid[0]) ? undefined : host;
}

/** The last response of a chain of redirects. That is itself a redirect if its target is outside the site. */
export interface Followed {
  readonly url: string;
  readonly prefetched: Prefetched;
}

/** Requests a URL, and the targets of its redirects within the site. A chain without an end is a failure. */
export async function prefetchFollowing(query: PrefetchQuery, ports: PrefetchPorts): Promise<Followed> {
  const requested = new Set<string>();
  for (let { url } = query; ;) {
    requested.add(url);
    const prefetched = await ports.prefetchUrl({ ...query, url });
    if (prefetched.kind !== "answered" || prefetched.redirect === undefined) return { url, prefetched };
    const { redirect, originHosts = [] } = prefetched;
    // If a sitemap (`keep` is set) redirects to a host that is not served here, that is taken for the site's public
    // name. A page's redirect may really leave the site.
    const publicHost = query.keep === undefined ? undefined : publicHostOf([redirect], ports);
    const next = onSite(redirect, { url, otherNames: originHosts.concat(publicHost ?? []) }, ports);
    if (next.kind !== "url") return { url, prefetched };
    if (requested.has(next.url) || requested.size > PREFETCH_REDIRECTS) {
      return { url, prefetched: { kind: "failed", detail: `its redirects do not end; the last leads to ${redirect}` } };
    }
    url = next.url;
  }
}
