// Decides on which hosts a site's purge applies. A program names the host that it knows: the public one, its own, or
// the address of its proxy. The cache knows only the host that visitors use, and a purge of another host would succeed
// and remove nothing. The scheme says nothing either, because programs reach their proxy by plain HTTP.

import type { Scope } from "../purge/event.ts";
import { EVERYTHING, textOf } from "../purge/scope.ts";

/** What the relay knows about the sites that it purges. Hosts have a port unless it is the default. */
export interface Sites {
  /** The hosts of `--site`. If there are any, no URL of another host is purged. */
  readonly given: readonly string[];
  /** The host of the local run, if the relay purges that. */
  readonly frontDoor?: string | undefined;
  /**
   * Whether the control API is on this machine. If it is deployed, an IP address or a name without dots cannot be the
   * site's host.
   */
  readonly api: "local" | "deployed";
  /** The port on which the relay listens. */
  readonly port: number;
}

/** The hosts on which to purge a URL that names this host. Empty if the relay cannot know them. */
export function hostsFor(sites: Sites, named: string | undefined): readonly string[] {
  const url = URL.canParse(`http://${named ?? ""}`) ? new URL(`http://${named}`) : undefined;
  if (sites.given.length > 0) {
    const same = sites.given.filter((host) => new URL(`http://${host}`).hostname === url?.hostname);
    return same.length > 0 ? same : sites.given;
  }
  const hosts = [url !== undefined && mayBeSite(sites, url) ? url.host : undefined, sites.frontDoor];
  return [...new Set(hosts)].filter((host) => host !== undefined);
}

function mayBeSite({ api, port }: Sites, url: URL): boolean {
  if (url.port === String(port)) return false;
  return api === "local" || /\.(?!localhost$)[a-z][^.]*\.?$/.test(url.hostname);
}

/** The prefix of all URLs of a host. */
export const wholeSite = (host: string): string => `//${host}/`;

/** The scope for all URLs of a host. It is a prefix, so that tokens limited by host or by prefix may both purge it. */
const wholeHost = (host: string): Scope => ({ kind: "prefix", prefix: wholeSite(host) });

/** The scopes for a request to empty the whole cache: the hosts of `--site`, or else everything. */
export const wholeCache = ({ given }: Sites): readonly Scope[] =>
  given.length > 0 ? given.map(wholeHost) : [EVERYTHING];

/** The scope for the whole host of a URL or prefix. Undefined for other scopes, which may match on any host. */
export function siteOf(scope: Scope): Scope | undefined {
  if (scope.kind !== "url" && scope.kind !== "prefix") return undefined;
  return wholeHost(textOf(scope).split("/")[2] as string);
}

/** Whether a scope purges a whole host or everything. */
export const isWide = (scope: Scope): boolean =>
  scope.kind === "everything" || (scope.kind === "prefix" && /^\/\/[^/]+\/$/.test(scope.prefix));

/** The wider scopes that replace this one in a full backlog: its whole host, or the whole cache. */
export function widened(sites: Sites, scope: Scope): readonly Scope[] {
  const site = siteOf(scope);
  return site === undefined ? wholeCache(sites) : [site];
}

/** Maps a scope from an earlier run's journal to this run's sites. The earlier run may have lacked `--site`. */
export function onSites(sites: Sites, scope: Scope): readonly Scope[] {
  if (scope.kind === "everything") return wholeCache(sites);
  if (sites.given.length === 0 || (scope.kind !== "url" && scope.kind !== "prefix")) return [scope];
  const [, named, path] = /^\/\/([^/]*)(.*)$/.exec(textOf(scope)) ?? [];
  const urls = hostsFor(sites, named).map((host) => `//${host}${path}`);
  return urls.map((url) => (scope.kind === "url" ? { kind: "url", url } : { kind: "prefix", prefix: url }));
}
