// Own code for 0.10.0, which reads plain bodies in every way. It still asks for gzip, as code from earlier releases does
// after its decoder was removed.

import meridian from "meridian/worker";

const edit = (text) => text.replace("tea", "coffee");

const WAYS = {
  "/passed": (response) => response,
  "/text": async (response) => new Response(edit(await response.text()), response),
  "/bytes": async (response) => new Response(edit(new TextDecoder().decode(await response.arrayBuffer()))),
  "/stream": async ({ body }) => new Response(edit(await new Response(body).text())),
  "/rewritten": (response) =>
    new HTMLRewriter().on("h1", { element: (heading) => heading.setInnerContent("coffee") }).transform(response),
  "/hooked": (response) => response,
};

export default {
  async fetch(request, env, ctx) {
    const way = WAYS[new URL(request.url).pathname];
    if (way === undefined) return Response.json(Object.keys(WAYS));
    const asked = new Request(request);
    asked.headers.set("Accept-Encoding", "gzip");
    return way(await meridian.fetch(asked, env, ctx));
  },
  async fetchOrigin(request, next, { host, origin }) {
    const response = await next(request);
    if (!request.url.endsWith("/hooked")) return response;
    const hooked = new Response(edit(await response.text()), response);
    hooked.headers.set("X-Own", `${origin} ${typeof host}`);
    return hooked;
  },
};
