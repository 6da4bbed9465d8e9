// Finds the `Host` with which a server serves its site, by trying. Meridian does not rewrite bodies, so with the wrong
// `Host`, the page's links would bypass the CDN. The server's own name is preferred: it needs no setting, and can
// always be deployed. Other names come from the server's redirects and from WordPress's link to its API.

import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { resolved } from "../site/response.ts";
import { type FetchSite, mentions, redirectOf, type Seen } from "./seen.ts";

/** The maximum number of files, redirects or hosts that `init` tries in one step. */
export const LOOKED_AT = 5;

/** A first page, the redirects that led to it, and the `Host` with which they were requested. */
export interface FirstPage {
  readonly host: string;
  readonly page: Seen;
  readonly redirects: readonly Seen[];
}

/** Whether a text can be an origin's fixed `host`. */
export const isFixedHost = (text: string): boolean =>
  text !== "client" && originSchema.shape.host.safeParse(text).success;

/** Requests a page, and follows redirects within its host, such as that to a language. */
async function visit(fetchSite: FetchSite, start: URL, host: string): Promise<FirstPage> {
  const site = new URL(`${start.protocol}//${host}`);
  // nginx's redirects combine the name from `Host` with nginx's own port, so that host counts as the site's too.
  const own = [site.host, `${site.hostname}:${start.port}`];
  const redirects: Seen[] = [];
  let page = await fetchSite(start.pathname + start.search, { host });
  while (redirects.length < LOOKED_AT) {
    const next = redirectOf(page, site.origin);
    if (next === undefined || !own.includes(next.host)) break;
    // Ignores a redirect's scheme, since a site behind a proxy names its public one. But stops if only the scheme
    // changes, which would loop.
    if (next.protocol !== site.protocol && next.pathname + next.search === page.path) break;
    redirects.push(page);
    page = await fetchSite(next.pathname + next.search, { host });
  }
  return { host, page, redirects };
}

/**
 * Fetches the first page with the best `Host`, or returns the first attempt if none works. If the user has `given` a
 * host, only that is tried.
 */
export async function findHost(fetchSite: FetchSite, start: URL, given?: string): Promise<FirstPage> {
  const first = await visit(fetchSite, start, given ?? start.host);
  const visits = [first];
  for (let last = first; given === undefined && visits.length < LOOKED_AT; visits.push(last)) {
    const host = suggestedHost(last, start);
    if (host === undefined || !isFixedHost(host) || visits.some((earlier) => earlier.host === host)) break;
    // A server may refuse a name by closing the connection.
    const next = await visit(fetchSite, start, host).catch(() => undefined);
    if (next === undefined || !isSameSite(last, next, start)) break;
    last = next;
  }
  return visits.findLast(({ page }) => page.status < 300) ?? first;
}

function suggestedHost({ host, page }: FirstPage, start: URL): string | undefined {
  const site = `${start.protocol}//${host}`;
  const isAddressHere = start.hostname === "127.0.0.1" || start.hostname === "[::1]";
  if (page.status >= 400) return isAddressHere ? start.host.replace(start.hostname, "localhost") : undefined;
  const target = redirectOf(page, site);
  if (target !== undefined) return target.host;
  const [, api] = /<([^<>]+)>; rel="https:\/\/api\.w\.org\/"/.exec(page.headers.link ?? "") ?? [];
  return api === undefined ? undefined : resolved(api, site)?.host;
}

/**
 * Whether two visits with different `Host` headers reached the same site. If `last` was redirected to another host and
 * path, the target may be a login service. `next` must then get the same redirect, and its host must be local or appear
 * in its page.
 */
function isSameSite(last: FirstPage, next: FirstPage, { protocol }: URL): boolean {
  const site = `${protocol}//${last.host}`;
  const target = redirectOf(last.page, site);
  if (target === undefined || target.pathname === new URL(site + last.page.path).pathname) return true;
  const isNamed = isLoopback(target.hostname) || mentions(next.page, next.host);
  return isNamed && next.redirects.some((one) => redirectOf(one, `${protocol}//${next.host}`)?.href === target.href);
}
