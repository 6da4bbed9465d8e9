// Own code for 0.28.0 that decodes compressed bytes itself. It is a separate Worker, because a decoder anywhere in the
// code changes which bytes Meridian gives it. Its default export is a router, which answers every unknown property.

import { gunzipSync } from "node:zlib";
import { Router } from "itty-router";
import meridian from "meridian/worker";

const unzipped = (body) => body.pipeThrough(new DecompressionStream("gzip"));
const unzip = (body) => new Response(unzipped(body)).text();
const page = (text) => new Response(text.replace("tea", "coffee"), { headers: { "Content-Type": "text/html" } });

/** Asks for gzip, because DecompressionStream knows no br. */
const withGzip = (handle) => async (request, env, ctx) =>
  handle(await meridian.fetch(new Request(request.url, { headers: { "Accept-Encoding": "gzip" } }), env, ctx));

const WAYS = {
  "/ping": () => new Response("pong"),
  "/passed": (request, env, ctx) => meridian.fetch(request, env, ctx),
  "/by-url": async ({ url }, env, ctx) => page(await (await meridian.fetch(url, env, ctx)).text()),
  "/plain-fetch": async ({ url }) => page(await (await fetch(url)).text()),
  "/cloned": async ({ url }, env, ctx) => page(await (await meridian.fetch(url, env, ctx)).clone().text()),
  "/passed-with-gzip": withGzip((response) => response),
  "/copied": withGzip((response) => new Response(response.body, response)),
  "/unzipped": withGzip(({ body }) => new Response(unzipped(body), { headers: { "X-Own": "unzipped" } })),
  "/decoded": withGzip(async ({ body }) => page(await unzip(body))),
  "/only-if-zipped": withGzip(async (response) =>
    response.headers.get("Content-Encoding") === "gzip" ? page(await unzip(response.body)) : response,
  ),
  "/from-a-clone": withGzip(async (response) => page(await unzip(response.clone().body))),
  "/with-zlib": withGzip(async (response) => page(`${gunzipSync(await response.arrayBuffer())}`)),
  "/zipped-again": withGzip(async (response) => {
    const headers = new Headers(response.headers);
    headers.delete("Content-Length");
    const body = page(await unzip(response.body)).body.pipeThrough(new CompressionStream("gzip"));
    return new Response(body, { headers, encodeBody: "manual" });
  }),
};

export default Router()
  .get("/paths", () => Response.json(Object.keys(WAYS)))
  .all("*", (request, env, ctx) => WAYS[new URL(request.url).pathname](request, env, ctx));
