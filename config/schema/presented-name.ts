// The names under which an origin gets requests: its `Host`, and the name in `Origin` when a page of the site sends a
// form. The edge applies them, and `doctor` checks them. Invariant: a deployed site's public name is replaced only if
// `originHeader` says so, because its origin may be configured with that name.

import { withoutPort } from "../runtime/url/host-aliases.ts";
import { READS_FORWARDED_HOST } from "./frameworks.ts";
import type { Origin, Route } from "./schema.ts";

/** A site's name: its scheme without the colon, and its host with the port. */
export interface SiteName {
  readonly scheme: string;
  readonly host: string;
}

/** The names of the local machine. A server that is reached by one of them may call itself by another. */
export const THIS_MACHINE: readonly string[] = ["localhost", "127.0.0.1", "[::1]", "0.0.0.0", "[::]"];

/** The `Host` of requests to an origin. */
export function hostSeenBy({ url, host }: Origin, siteHost: string): string {
  if (host === "client") return siteHost;
  const own = new URL(url);
  return host === undefined ? own.host : new URL(`${own.protocol}//${host}`).host;
}

/**
 * The site name that the origin sees in `Origin`, `Referer` and `X-Forwarded-Host` when a page of `site` sends a form
 * or opens a WebSocket.
 */
export function presentedName(origin: Origin, route: Pick<Route, "framework">, site: SiteName): SiteName {
  const isTrial = THIS_MACHINE.includes(withoutPort(site.host));
  const isGuessed = isTrial && !READS_FORWARDED_HOST.has(route.framework);
  if ((origin.originHeader ?? (isGuessed ? "host" : "site")) === "site") return site;
  return {
    scheme: new URL(origin.url).protocol === "https:" ? "https" : site.scheme,
    host: hostSeenBy(origin, site.host),
  };
}
