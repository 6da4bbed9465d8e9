// What a logged site's origin gets without Meridian: directly, and behind a model of nginx.
// The model is one server with `proxy_cache_lock`, `proxy_cache_revalidate`, room for everything and the URL as its
// key.

import { headersOf, isRead, Load, type LoggedSite } from "./logged-site.ts";

/** Every request reaches the origin as it is. */
export function withoutCdn(site: LoggedSite): Load {
  const load = new Load();
  for (const request of site.requests) load.count(site.respond(request, headersOf(request)));
  return load;
}

/**
 * One nginx with `proxy_cache_lock`, `proxy_cache_revalidate` and room for everything. Its key is the whole URL. It fetches
 * the whole response for a HEAD, a range or a condition, counts in whole seconds, and invalidates nothing after a POST.
 */
export function behindNginx(site: LoggedSite): Load {
  const load = new Load();
  const stored = new Map<string, { readonly lastSecond: number; readonly etag: string | undefined }>();
  for (const request of site.requests) {
    const { target, at } = request;
    const second = Math.floor(at / 1_000);
    const old = isRead(request) ? stored.get(target) : undefined;
    if (old !== undefined && second <= old.lastSecond) continue;
    const method = isRead(request) ? "GET" : request.method;
    const { headers } = load.count(site.respond({ method, target }, old?.etag ? { "if-none-match": old.etag } : {}));
    const lifetime = site.lifetimeOf(request);
    if (lifetime !== undefined) stored.set(target, { lastSecond: second + lifetime, etag: headers.etag });
  }
  return load;
}
