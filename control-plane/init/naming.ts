// Finds out where a site gets the host name in its own URLs, by repeating a request as Meridian would send it. The
// first page's links decide, because visitors follow them. If they are relative, any other mention of the server's
// address decides: a canonical URL, a feed or a script's setting. Links in the site's mails get their host in the same
// way.

import { type FetchFromServer, loginHostOf } from "../site/login-library.ts";
import { referencesIn, titleOf } from "../site/page-info.ts";
import { htmlOf, resolved } from "../site/response.ts";
import { type FetchSite, mentions, type Seen } from "./seen.ts";

/**
 * The source of the host in a site's own URLs: none (`relative`), `X-Forwarded-Host` (`forwarded`), `Host` (`host`), or
 * a constant (`fixed`). `refused`: the site rejects an unknown `X-Forwarded-Host`.
 */
type Naming = "relative" | "forwarded" | "host" | "fixed" | "refused";

export interface SiteNaming {
  readonly naming: Naming;
  /** Where the site's host name was found: in the first page's links, or elsewhere in a page or feed. */
  readonly namedIn: "links" | "text";
  /** Whether the server returns the same site when `Host` is the local CDN's address. */
  readonly takesDoor: boolean;
}

/** The hosts by which the server at `origin` may call itself. */
export function namesOf(origin: string): readonly string[] {
  const { host, hostname } = new URL(origin);
  const here = ["localhost", "127.0.0.1", "[::1]"];
  return here.includes(hostname) ? here.map((name) => host.replace(hostname, name)) : [host];
}

const linksTo = (page: Seen, host: string): boolean =>
  referencesIn(page).some((link) => resolved(link, "http://relative.invalid")?.host === host);

const pathsIn = (page: Seen): readonly string[] =>
  referencesIn(page).flatMap((link) => resolved(link, "http://relative.invalid")?.pathname ?? []);

/**
 * Whether two responses seem to come from the same site. For an unknown `Host`, a server may return another of its
 * sites.
 */
function isAlike(one: Seen, other: Seen | undefined): boolean {
  if (other?.status !== one.status || other.headers["content-type"] !== one.headers["content-type"]) return false;
  const [paths, others] = [pathsIn(one), new Set(pathsIn(other))];
  // Only half of the links need to match, since some change with each request.
  return titleOf(one) === titleOf(other) && paths.filter((path) => others.has(path)).length >= paths.length / 2;
}

/**
 * Returns the host that is fixed in the settings of the site's login library. Undefined if no such library is found, or
 * if the library uses each request's `Host`.
 */
export async function fixedLoginHost(fetchSite: FetchSite, host: string, door: string): Promise<string | undefined> {
  const fetchFromServer: FetchFromServer = (path, name) => fetchSite(path, { host: name }).catch(() => undefined);
  const found = await loginHostOf(fetchFromServer, host);
  return found === host && host !== door && (await loginHostOf(fetchFromServer, door)) === door ? undefined : found;
}

/**
 * Finds out how a site chooses the host in its own links: from `Host`, from `X-Forwarded-Host` or from a setting.
 * `seen` are its responses for `host`. `door` is the local CDN's host.
 */
export async function namingOf(
  fetchSite: FetchSite,
  { origin, host, door }: { readonly origin: string; readonly host: string; readonly door: string },
  seen: readonly [Seen, ...Seen[]],
): Promise<SiteNaming> {
  const [page] = seen;
  const fetchAs = (name: string, { path }: Seen): Promise<Seen | undefined> =>
    fetchSite(path, { host: name, "x-forwarded-host": door }).catch(() => undefined);
  if (htmlOf(page) === "")
    return { naming: "relative", namedIn: "links", takesDoor: isAlike(page, await fetchAs(door, page)) };
  const namedIn = linksTo(page, host) ? "links" : "text";
  const witness = namedIn === "links" ? page : seen.find((one) => namesOf(origin).some((name) => mentions(one, name)));
  const sample = witness ?? page;
  const namesDoor = (one: Seen | undefined): boolean =>
    one?.status === sample.status && (namedIn === "links" ? linksTo : mentions)(one, door);
  const [forwarded, atDoor] = [await fetchAs(host, sample), await fetchAs(door, sample)];
  const found = (naming: Naming): SiteNaming => ({ naming, namedIn, takesDoor: isAlike(sample, atDoor) });
  if (forwarded !== undefined && [400, 403, 404, 421].includes(forwarded.status)) return found("refused");
  if (witness === undefined) return found("relative");
  if (namesDoor(witness)) return found("fixed");
  if (namesDoor(forwarded)) return found("forwarded");
  return found(namesDoor(atDoor) ? "host" : "fixed");
}
