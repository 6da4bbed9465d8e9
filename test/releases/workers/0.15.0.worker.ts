// Own code for 0.15.0, whose default export is a class. It asks the cache by a URL alone and by a plain `fetch`, and
// decodes compressed bytes itself.

import { WorkerEntrypoint } from "cloudflare:workers";
import meridian from "meridian/worker";

const edit = (text) => new Response(text.replace("tea", "coffee"));

const WAYS = {
  "/by-url": async (url, env, ctx) => edit(await (await meridian.fetch(url, env, ctx)).text()),
  "/plain-fetch": async (url) => edit(await (await fetch(url)).text()),
  "/cloned": async (url, env, ctx) => edit(await (await meridian.fetch(url, env, ctx)).clone().text()),
  "/decoded": async (url, env, ctx) => {
    const { body } = await meridian.fetch(new Request(url, { headers: { "Accept-Encoding": "gzip" } }), env, ctx);
    return edit(await new Response(body.pipeThrough(new DecompressionStream("gzip"))).text());
  },
};

export default class extends WorkerEntrypoint {
  fetch(request) {
    const way = WAYS[new URL(request.url).pathname];
    return way === undefined ? Response.json(Object.keys(WAYS)) : way(request.url, this.env, this.ctx);
  }
}
