// Sends a plain `fetch` of the visitor's own host through Meridian, because `return fetch(request)` is how most Workers
// end. On Cloudflare it would reach the origin without the cache and its access rules. Locally it would return to the
// same handler without end. Calls for other hosts, and for Cloudflare's own features, stay as they are.

/** The Fetch Standard's limit. */
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];

type Fetch = (input: RequestInfo | URL, init?: RequestInit) => Promise<Response>;

/** The context of the visitor's request that the team's `fetch` handler is serving. */
export interface Site {
  readonly url: string;
  /** Whether the code runs on Cloudflare, and not in the local run. */
  readonly isDeployed: boolean;
  throughMeridian(request: Request): Promise<Response>;
}

/** A replacement for the global `fetch`. `siteNow` returns undefined outside the team's `fetch` handler. */
export function withOwnSite(native: Fetch, siteNow: () => Site | undefined): Fetch {
  const send = async (site: Site, request: Request, redirects: number, init?: RequestInit): Promise<Response> => {
    const response = await site.throughMeridian(request);
    const next = request.redirect === "follow" ? redirected(request, response, request.body && init?.body) : undefined;
    if (next === undefined) return response;
    await response.body?.cancel();
    if (redirects === MAX_REDIRECTS) throw new TypeError(`Too many redirects: ${request.url}`);
    return isFor(site, next) ? send(site, next, redirects + 1, init) : native(next);
  };
  return (input, init) => {
    const site = siteNow();
    // `encodeResponseBody: "manual"` marks Meridian's own fetches, as of a further segment while the team's code reads
    // a body. Leave those alone.
    if (site === undefined || init?.encodeResponseBody === "manual" || !isFor(site, input, init))
      return native(input, init);
    return (async () => send(site, new Request(input, init), 0, init))();
  };
}

function isFor(site: Site, input: RequestInfo | URL, init?: RequestInit): boolean {
  const url = URL.parse(input instanceof Request ? input.url : `${input}`);
  if (url === null || url.host !== new URL(site.url).host) return false;
  const cf = (init?.cf ?? (input instanceof Request ? input.cf : undefined) ?? {}) as RequestInitCfProperties;
  return !(site.isDeployed && (cf.image || cf.resolveOverride || url.pathname.startsWith("/cdn-cgi/")));
}

/** The request that follows a redirect (Fetch Standard, "HTTP-redirect fetch"). Undefined for any other response. */
function redirected(request: Request, { status, headers }: Response, body: RequestInit["body"]): Request | undefined {
  const location = headers.get("location");
  if (location === null || !REDIRECTS.includes(status)) return undefined;
  const url = new URL(location, request.url);
  const becomesGet = status === 303 ? request.method !== "HEAD" : status < 303 && request.method === "POST";
  if (!becomesGet && request.body !== null && (body ?? undefined) === undefined)
    throw new TypeError(`${request.url} redirects a request whose body is a stream: use redirect: "manual"`);
  const next = new Request(url, {
    headers: request.headers,
    signal: request.signal,
    ...(!becomesGet && { method: request.method, body: body ?? null }),
  });
  if (becomesGet) for (const name of ["content-length", "content-type"]) next.headers.delete(name);
  if (url.origin !== new URL(request.url).origin) next.headers.delete("authorization");
  return next;
}
