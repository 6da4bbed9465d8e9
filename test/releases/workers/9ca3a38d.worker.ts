// Own code for 9ca3a38d, which had to decode a page to edit it. It asks for gzip, because DecompressionStream knows no br.

import { gunzipSync } from "node:zlib";
import meridian from "meridian/worker";

const unzip = (body) => new Response(body.pipeThrough(new DecompressionStream("gzip"))).text();
const page = (text) => new Response(text.replace("tea", "coffee"), { headers: { "Content-Type": "text/html" } });

const WAYS = {
  "/passed": (response) => response,
  "/copied": (response) => new Response(response.body, response),
  "/only-if-zipped": async (response) =>
    response.headers.get("Content-Encoding") === "gzip" ? page(await unzip(response.body)) : response,
  "/from-a-clone": async (response) => page(await unzip(response.clone().body)),
  "/with-zlib": async (response) => page(`${gunzipSync(await response.arrayBuffer())}`),
  async "/zipped-again"(response) {
    const headers = new Headers(response.headers);
    headers.delete("Content-Length");
    const body = page(await unzip(response.body)).body.pipeThrough(new CompressionStream("gzip"));
    return new Response(body, { headers, encodeBody: "manual" });
  },
};

export default {
  async fetch(request, env, ctx) {
    const way = WAYS[new URL(request.url).pathname];
    if (way === undefined) return Response.json(Object.keys(WAYS));
    const asked = new Request(request);
    asked.headers.set("Accept-Encoding", "gzip");
    return way(await meridian.fetch(asked, env, ctx));
  },
};
