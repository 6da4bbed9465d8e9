// Says why a purge has probably removed nothing. A mistyped URL is a valid purge too, so its state does not show that.
// `meridian purge` and the dashboard use the same words. Only types are imported from the schemas.

import type { z } from "zod";
import { pathStart } from "../../../config/runtime/spelling/normal-url.ts";
import type { receiptSchema } from "../schemas.ts";

type Purged = Pick<z.output<typeof receiptSchema>, "regions" | "scopes" | "warnings">;

const hostOf = (site: string): string => site.slice(site.indexOf("//") + 2);

/** Why the scopes concern none of `sites`; undefined if one does, or may. */
function mismatchOf(
  { urls, prefixes, hosts, tags, everything }: Purged["scopes"],
  sites: readonly string[],
): string | undefined {
  const named = [...urls, ...prefixes].map((url) => url.slice(0, pathStart(url)));
  const hasHost = (host: string): boolean => host.includes("*") || sites.some((site) => hostOf(site) === host);
  const [first] = [...named.map(hostOf), ...hosts];
  if (everything || tags.length > 0 || first === undefined || sites.length === 0) return undefined;
  if (named.some((site) => sites.includes(site)) || hosts.some(hasHost)) return undefined;
  const same = sites.find((site) => hostOf(site) === first);
  return `Check the ${same ? "scheme" : "host"}: visitors use ${same ?? sites[0]}.`;
}

/**
 * The message for a purge that has removed nothing, or for an uncounted one that names no known site; else undefined.
 * `sites`: scheme and host of those that visitors use, as far as they are known.
 */
export function emptyPurgeText(
  { regions, scopes, warnings }: Purged,
  sites: readonly string[] = [],
): string | undefined {
  if (warnings?.some(({ code }) => code === "widened") || regions.some(({ entries, spared }) => entries || spared))
    return undefined;
  const mismatch = mismatchOf(scopes, sites);
  if (regions.some(({ entries }) => entries === undefined))
    return mismatch && `It may have matched nothing. ${mismatch}`;
  const hasUrls = scopes.urls.length + scopes.prefixes.length > 0;
  const usual = hasUrls
    ? "It was not cached, or visitors use another scheme, host, path or query."
    : `Nothing was cached${scopes.tags.length > 0 ? " with this tag, or the origin does not send it" : " there"}.`;
  return `Nothing in memory matched it. ${mismatch ?? usual}`;
}
