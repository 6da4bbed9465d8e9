// The purge that an origin announces in `X-Cache-Invalidate`, as Ghost does in its response to an editor's change. The
// value is a list of paths, in which `*` stands for any text: `/*`, or `/p/1/, /p/1/?member_status=free`. It may be empty.
// Invariant: only a successful unsafe request announces a purge, and only for its own site. A cached response can
// therefore never cause one, and one site cannot remove another's entries.

import { type Aliases, withoutAlias } from "../../config/runtime/url/host-aliases.ts";
import { normalizeUrl } from "../../config/runtime/url/normal-url.ts";
import { purgeSpelling } from "../../config/runtime/url/purge-spelling.ts";
import type { HeadersList } from "./headers-list.ts";
import { isChange } from "./invalidate.ts";

/**
 * The maximum number of paths in one `X-Cache-Invalidate`; Ghost names up to four. A longer list purges the whole site.
 */
export const ANNOUNCED_PATHS = 32;

/**
 * The absolute URLs and prefixes that `X-Cache-Invalidate` names, normalized by `purgeSpelling`. A prefix covers
 * everything below its path, with any query.
 */
export interface AnnouncedPurge {
  readonly urls: readonly string[];
  readonly prefixes: readonly string[];
}

/**
 * The purge that a response announces in `X-Cache-Invalidate`, if any. `url` is the request's, normalized and absolute.
 */
export function announcedPurge(
  method: string,
  url: string,
  { status, headers }: { readonly status: number; readonly headers: Pick<HeadersList, "get"> },
  aliases: Aliases = {},
): AnnouncedPurge | undefined {
  const value = headers.get("x-cache-invalidate");
  if (value === undefined || !isChange(method, status)) return undefined;
  const site = `${new URL(url).origin}/`;
  // A path may contain commas, so split only before a space, another URL or the end.
  const members = value.split(/,\s+|,(?=\/|https?:|$)/);
  const named = [...new Set(members.flatMap((member) => urlOnSite(member.trim(), site, aliases) ?? []))];
  if (named.length === 0) return undefined;
  if (named.length > ANNOUNCED_PATHS) return { urls: [], prefixes: [site] };
  return {
    urls: named.filter((each) => !each.includes("*")),
    prefixes: named.filter((each) => each.includes("*")).map(prefixOf),
  };
}

/** The URL that a member of `X-Cache-Invalidate` names; undefined unless that is on the site or one of its aliases. */
function urlOnSite(member: string, site: string, aliases: Aliases): string | undefined {
  if (!/^(?:\/|https?:\/\/)/i.test(member) || !URL.canParse(member, site)) return undefined;
  const named = new URL(member, site);
  named.hash = "";
  const normal = normalizeUrl(named.href);
  const url = normal.kind === "url" ? withoutAlias(aliases, normal.url) : undefined;
  return url?.startsWith(site) ? purgeSpelling(url) : undefined;
}

/** The longest URL prefix of whole segments that covers a pattern: `/p/` for `/p/a*`. */
function prefixOf(pattern: string): string {
  const [path = pattern] = pattern.split("?", 1);
  return path.includes("*") ? path.slice(0, path.lastIndexOf("/", path.indexOf("*")) + 1) : path;
}
