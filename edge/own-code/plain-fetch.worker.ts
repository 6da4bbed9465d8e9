// Sends a plain `fetch` of the visitor's own host through Meridian, because `return fetch(request)` is how most Workers
// end. On Cloudflare it would reach the origin without the cache and its access rules. Locally it would return to the
// same handler without end. Calls for other hosts, and for Cloudflare's own features, stay as they are.

import { type Fetch, isMeridiansOwn } from "./pooled-fetch.worker.ts";

/** The Fetch Standard's limit. */
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];

/** The context of the visitor's request that the team's `fetch` handler is serving. */
export interface Site {
  readonly url: string;
  /** Whether the code runs on Cloudflare, and not in the local run. */
  readonly isDeployed: boolean;
  throughMeridian(request: Request): Promise<Response>;
}

/** A replacement for the global `fetch`. `siteNow` returns undefined outside the team's `fetch` handler. */
export function withOwnSite(native: Fetch, siteNow: () => Site | undefined): Fetch {
  return (input, init) => {
    const site = siteNow();
    // Meridian may fetch a further segment while the team's code reads a body.
    if (site === undefined || isMeridiansOwn(init) || !isFor(site, input, init)) return native(input, init);
    return fetchFromSite(site, native, input, init);
  };
}

/** Follows redirects as `fetch` does, through Meridian for as long as they stay on the site. */
async function fetchFromSite(
  site: Site,
  native: Fetch,
  input: RequestInfo | URL,
  init?: RequestInit,
): Promise<Response> {
  let request = new Request(input, init);
  for (let redirects = 0; ; redirects += 1) {
    const response = await site.throughMeridian(request);
    if (request.redirect !== "follow") return response;
    const next = redirected(request, response, init?.body);
    if (next === undefined) return response;
    await response.body?.cancel();
    if (redirects === MAX_REDIRECTS) throw new TypeError(`Too many redirects: ${request.url}`);
    if (!isFor(site, next)) return native(next);
    request = next;
  }
}

/** Whether a request is for the visitor's host, and needs none of Cloudflare's own features. */
function isFor(site: Site, input: RequestInfo | URL, init?: RequestInit): boolean {
  const url = URL.parse(input instanceof Request ? input.url : `${input}`);
  if (url === null || url.host !== new URL(site.url).host) return false;
  const cf = (init?.cf ?? (input instanceof Request ? input.cf : undefined) ?? {}) as RequestInitCfProperties;
  return !(site.isDeployed && (cf.image || cf.resolveOverride || url.pathname.startsWith("/cdn-cgi/")));
}

/**
 * The request that follows a redirect (Fetch Standard, "HTTP-redirect fetch"). Undefined for any other response.
 * The request's own body has been read, so only the body that the caller has `given` can be sent again.
 */
function redirected(request: Request, { status, headers }: Response, given: RequestInit["body"]): Request | undefined {
  const location = headers.get("location");
  if (location === null || !REDIRECTS.includes(status)) return undefined;
  const url = new URL(location, request.url);
  const becomesGet = status === 303 ? request.method !== "HEAD" : status < 303 && request.method === "POST";
  const needsBody = !becomesGet && request.body !== null;
  const body = needsBody ? (given ?? null) : null;
  if (needsBody && body === null)
    throw new TypeError(`${request.url} redirects a request whose body is a stream: use redirect: "manual"`);
  const method = becomesGet ? "GET" : request.method;
  const next = new Request(url, { method, body, headers: request.headers, signal: request.signal });
  if (becomesGet) for (const name of ["content-length", "content-type"]) next.headers.delete(name);
  if (url.origin !== new URL(request.url).origin) next.headers.delete("authorization");
  return next;
}
