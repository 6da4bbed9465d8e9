// One site under several hosts. Requests, purges and explanations for an alias apply to the site's host, so a page is
// stored once and can be purged under any of its names. The local run uses it for its many ports. Hosts come from
// clients, and may be `constructor`: only own properties of the configuration count.

import { memoizedFor } from "../memoized.ts";
import { normalizeUrl, pathStart } from "./normal-url.ts";

/** The site of each alias, as in the setting `aliases`. */
export type Aliases = Readonly<Record<string, string>>;

const siteOf = (aliases: Aliases, host: string): string | undefined =>
  Object.hasOwn(aliases, host) ? aliases[host] : undefined;

const sitesIn = memoizedFor((aliases: Aliases): ReadonlySet<string> => new Set(Object.values(aliases)));

/**
 * Resolves an alias at a port that `aliases` does not list, keeping the port: `alias:8443` becomes `site:8443`. Routes
 * and passwords ignore ports, so aliases must apply at every port too. The port is kept because a page at another port
 * must not pass the site's checks against request forgery.
 */
function siteAtPort(aliases: Aliases, host: string): string | undefined {
  const name = withoutPort(host);
  const site = siteOf(aliases, name);
  // A host that an alias leads to is never an alias itself.
  if (site === undefined || sitesIn(aliases).has(host)) return undefined;
  const atPort = withoutPort(site) + host.slice(name.length);
  return siteOf(aliases, atPort) ?? atPort;
}

/** A normalized URL, absolute or `//host/path`, with its host replaced if the configuration calls it an alias. */
export function withoutAlias(aliases: Aliases, url: string): string {
  const start = url.indexOf("//") + 2;
  const end = pathStart(url);
  const host = url.slice(start, end);
  const site = siteOf(aliases, host) ?? siteAtPort(aliases, host);
  return site === undefined ? url : url.slice(0, start) + site + url.slice(end);
}

/**
 * Resolves aliases in the normalized URL or prefix of a purge. `//h:443/` gives two URLs, `h` over https and `h:443`
 * over http, because one may be an alias and the other not.
 */
export function sitesOfUrl(aliases: Aliases, url: string): string[] {
  if (!/^\/\/[^/?]*:(?:80|443)(?:[/?]|$)/.test(url)) return [withoutAlias(aliases, url)];
  return ["https:", "http:"].flatMap((scheme) => {
    const normal = normalizeUrl(`${scheme}${url}`);
    return normal.kind === "url" ? [withoutAlias(aliases, normal.url)] : [];
  });
}

/**
 * Returns the hosts, without ports, that a purge of `host` applies to. An alias is replaced by its site. An alias at
 * one port only, such as `a.example:8080`, adds its site and keeps `host`. A wildcard such as `*.a.example` is not
 * resolved.
 */
export function sitesOfHost(aliases: Aliases, host: string): string[] {
  const sites = Object.entries(aliases)
    .filter(([alias]) => withoutPort(alias) === host)
    .map(([, site]) => withoutPort(site));
  return [...new Set([...(Object.hasOwn(aliases, host) ? [] : [host]), ...sites])];
}

export const withoutPort = (host: string): string => host.replace(/:[0-9]+$/, "");

/**
 * Joins two lists of aliases and resolves chains: the target of an alias in `first` may itself be an alias in `second`.
 */
export function joinAliases(first: Aliases, second: Aliases): Aliases {
  const through = Object.entries(first).map(([alias, site]) => [alias, siteOf(second, site) ?? site]);
  const joined = Object.fromEntries([...through, ...Object.entries(second)]);
  // The target of an alias in `second` may also be an alias in `first`.
  return Object.fromEntries(
    Object.entries<string>(joined)
      .map(([alias, site]) => [alias, siteOf(first, site) ?? site] as const)
      .filter(([alias, site]) => alias !== site),
  );
}
