// Translates between Next.js's cache and Meridian's: the tags of a page, and the purge for a revalidation. Next calls a
// cache handler's `revalidateTag` for `revalidateTag`, `updateTag` and `revalidatePath`. A path arrives as one of
// Next's own tags. Responses and purges spell a tag in the same way, and the control API accepts every spelling.

import { CLIENT_LIMITS } from "./limits.ts";
import type { PurgeRequest } from "./messages.ts";

/** Matches Next's tag for `revalidatePath`, such as `_N_T_/blog/page`, and captures the path. */
const PATH_TAG = /^_N_T_(.*?)(?:\/(?:page|layout))?$/;

/** The header for a page's tags. `Cache-Tag` would not do: Cloudflare hides it from Workers. */
const TAG_HEADER = "edge-cache-tag";

/**
 * A fallback tag that the cache handler purges whenever Next.js revalidates any tag or path. It marks responses that
 * cannot carry their own tags: link prefetches, and pages with too many.
 */
const ANY_TAG = "next-any";

/**
 * A rule for `headers()` in Next's configuration that tags the responses to link prefetches. Next sends those without
 * their page's headers.
 */
export const nextPrefetchHeaders = {
  source: "/:path*",
  has: [{ type: "header" as const, key: "next-router-segment-prefetch" }],
  headers: [{ key: TAG_HEADER, value: ANY_TAG }],
};

/** For how many seconds Next may still serve the old pages after a revalidation. */
export interface NextDurations {
  readonly expire?: number;
}

/**
 * The purge for a call of the handler's `revalidateTag`. `site` is the address that clients use. A path is purged with
 * everything below it, since its data have URLs of their own (`/blog?_rsc=...`). With `durations`, the caller accepts
 * old pages while new ones are made, so the purge is soft: Meridian serves the old page until it has the new one.
 */
export function purgeForNext(
  site: string,
  tags: string | readonly string[],
  durations?: NextDurations,
): Omit<PurgeRequest, "dryRun"> {
  const all = [tags].flat();
  return {
    tags: spelled(all.filter((tag) => !PATH_TAG.test(tag))),
    prefixes: pathsIn(all).map((path) => urlAt(new URL(site).origin, path)),
    soft: isSoft(durations),
  };
}

/**
 * The purge for `revalidateTag` on a site whose pages carry Next's tags (`withTags`). The tags also match rewritten
 * pages, and the prefixes match responses that Next does not cache. `/` is purged as one URL, which spares the rest of
 * the site.
 */
export function purgeOfTags(
  site: string,
  tags: readonly string[],
  durations?: NextDurations,
): Omit<PurgeRequest, "dryRun"> {
  const paths = pathsIn(tags);
  return {
    tags: [...spelled(tags), ANY_TAG],
    urls: paths.includes("/") ? [urlAt(site, "/")] : [],
    prefixes: paths.filter((path) => path !== "/").map((path) => urlAt(site, path)),
    soft: isSoft(durations),
  };
}

/**
 * Builds the purge for a page that `res.revalidate()` regenerated. Uses the page's `key` in Next's cache, because the
 * Pages Router sends no tags.
 */
export function purgeOfPage(site: string, key: string): Omit<PurgeRequest, "dryRun"> {
  // Turns Next's cache key into a path. Newer versions put the route first, up to `/$`. The key of `/` is `/index`, and
  // that of `/index` is `/index/index`.
  const path = key.replace(/^\/[^/]+\/[A-Z_]+\/[0-9a-f]+\/\$/, "").replace(/^\/index(?=\/|$)/, "");
  // Keys include the default locale, and URLs do not.
  const withoutLocale = path.replace(/^\/[a-z]{2}(?:-\w{2,4})*(?=\/|$)/, "");
  return { prefixes: [...new Set([path, withoutLocale, "/_next/data"])].map((each) => urlAt(site, each)) };
}

/**
 * The headers of an entry in Next's cache, with its tags in a header that Next sends and Meridian reads. Idempotent.
 */
export function withTags(headers: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const list = headers["x-next-cache-tags"];
  if (typeof list !== "string") return headers;
  const tags = spelled(list.split(","));
  const added = tags.join().length > CLIENT_LIMITS.nextTagHeaderCharacters ? [ANY_TAG] : tags;
  const own = headers[TAG_HEADER]?.toString().split(",") ?? [];
  return { ...headers, [TAG_HEADER]: [...new Set([...own, ...added])].join() };
}

const isSoft = (durations: NextDurations | undefined): boolean => durations !== undefined && durations.expire !== 0;

/** Meridian's tags are visible ASCII without commas, so other characters are percent-encoded. */
const spelled = (tags: readonly string[]): string[] =>
  tags
    .filter((tag) => tag !== "")
    .map((tag) => tag.toWellFormed().replace(/[^\x21-\x2b\x2d-\x7e]+/g, encodeURIComponent))
    .map((tag) => tag.slice(0, CLIENT_LIMITS.nextTagCharacters));

function pathsIn(tags: readonly string[]): string[] {
  const paths = tags.flatMap((tag) => PATH_TAG.exec(tag)?.[1] ?? []);
  // Cuts a path to a usable prefix: before a dynamic segment (`/[slug]`), a group (`/(shop)`, which URLs omit) or a
  // query.
  return [...new Set(paths.map((path) => path.replace(/(?:\/[[(@]|[?#]).*$/, "") || "/"))];
}

/** Appends `path` to the URL `site`, keeping any `basePath` in `site`. */
function urlAt(site: string, path: string): string {
  const url = new URL(site);
  url.pathname = `${url.pathname}/${path}`.replace(/\/+/g, "/").replace(/\/$/, "");
  // Escapes a final `*`, which the API would refuse as a wildcard. A purge of `%2A` matches `*` too.
  return url.href.replace(/\*$/, "%2A");
}
