// The habits of ordinary Workers, by the first segment of the path. The file has a decoder, and also reads plain bodies.

import meridian from "meridian/worker";

const withGzip = (request) => new Request(request, { headers: { "Accept-Encoding": "gzip" } });
const unzipped = async (bytes) => new Response(new Response(bytes).body.pipeThrough(new DecompressionStream("gzip")));
const FOLLOWED = ["/plain/moved", "/plain/round", "/plain/kept"];

const HABITS = {
  cf: ({ cf, headers }) => Response.json({ ...cf, headers: Object.fromEntries(headers) }),
  url: (request, cache) => cache(new URL("/variant-b", request.url)),
  text: (request, cache) => cache(`${new URL("/variant-b", request.url)}`),
  options: (request) => meridian.fetch(request.url, { method: "GET" }).catch(({ message }) => new Response(message)),
  plain: (request) => fetch(request),
  follow: (request) => {
    const url = new URL(FOLLOWED[new URL(request.url).search.slice(1)], request.url);
    return fetch(url, { method: "POST", body: "tea" }).catch(({ message }) => new Response(message));
  },
  other: (request) => fetch(new URL(request.url).searchParams.get("url")),
  image: (request) => fetch(request, { cf: { image: { width: 10 } } }),
  wrapped: (request, _cache, env, ctx) => {
    const strict = new Proxy(env, { get: (target, name) => target[name].valueOf() });
    return meridian.fetch(request, strict, ctx);
  },
  async asks(request, cache) {
    const response = await cache(withGzip(request));
    const way = new URL(request.url).search;
    if (way === "?decoded") return unzipped(await response.arrayBuffer());
    if (way === "?clone") return new Response(await response.clone().text());
    if (way === "?rewriter") return new HTMLRewriter().transform(response);
    return new Response(await response.text(), response);
  },
  async edits(request, cache) {
    const body = (await request.text()).replace("&captcha=4711", "").replace("tea", "green-tea");
    return cache(new Request(request, { body }));
  },
  copies: async (request, cache) => new Response(await (await cache(new Request(request))).arrayBuffer()),
};

export default {
  fetch(request, env, ctx) {
    const cache = (forwarded) => meridian.fetch(forwarded, env, ctx);
    const habit = HABITS[new URL(request.url).pathname.split("/")[1]];
    return habit === undefined ? cache(request) : habit(request, cache, env, ctx);
  },
  fetchOrigin(request, next, { ctx }) {
    if (request.url.endsWith("/hook-edits")) return next(new Request(request, { body: "from=the-hook" }));
    // As an error tracker sends its report.
    if (!request.url.endsWith("/fails")) return next(request);
    ctx.waitUntil(scheduler.wait(1).then(() => fetch(new URL("/report", request.url), { method: "POST" })));
    throw new Error("a mistake in the hook");
  },
};
