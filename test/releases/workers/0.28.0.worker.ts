// Own code for 0.28.0, which uses each export of meridian/worker and reads plain bodies in every way. Some paths still
// ask for gzip, as code from earlier releases does after its decoder was removed.

import { Hono } from "hono";
import meridian, { type Environment, hasFormToken } from "meridian/worker";

export { Hub, Meter, Shard } from "meridian/worker";

const edit = (text) => text.replace("tea", "coffee");

const withGzip = (handle) => async (request, env, ctx) => {
  const asked = new Request(request);
  asked.headers.set("Accept-Encoding", "gzip");
  return handle(await meridian.fetch(asked, env, ctx));
};

const withForm = (form) => async (request, env, ctx) => {
  const page = await (await meridian.fetch(request, env, ctx)).text();
  return new Response(page, { headers: { "X-Own": `${hasFormToken(page + form)}` } });
};

const WAYS = {
  "/passed": (request, env, ctx) => meridian.fetch(request, env, ctx),
  async "/copied"(request, env, ctx) {
    const response = await meridian.fetch(request, env, ctx);
    const copy = new Response(response.body, response);
    copy.headers.set("X-Own", "copied");
    return copy;
  },
  "/from-nothing": ({ url }, env, ctx) => meridian.fetch(new Request(new URL("/other", url)), env, ctx),
  "/search": withForm('<input name="q" value="tea">'),
  "/login": withForm('<input type="hidden" name="csrf" value="9f86d081884c7d65">'),
  "/passed-with-gzip": withGzip((response) => response),
  "/text": withGzip(async (response) => new Response(edit(await response.text()), response)),
  "/bytes": withGzip(async (response) => new Response(edit(new TextDecoder().decode(await response.arrayBuffer())))),
  "/stream": withGzip(async ({ body }) => new Response(edit(await new Response(body).text()))),
  "/rewritten": withGzip((response) =>
    new HTMLRewriter().on("h1", { element: (heading) => heading.setInnerContent("coffee") }).transform(response),
  ),
  "/hooked": withGzip((response) => response),
};

const app = new Hono<{ Bindings: Environment }>();
app.get("/paths", (c) => c.json(["/hello/ada", ...Object.keys(WAYS)]));
app.get("/hello/:name", (c) => c.json({ hello: c.req.param("name") }));
app.all("*", (c) => WAYS[c.req.path](c.req.raw, c.env, c.executionCtx));

export default {
  fetch: app.fetch,
  async fetchOrigin(request, next, { host, origin }) {
    const response = await next(request);
    if (!request.url.endsWith("/hooked")) return response;
    const hooked = new Response(edit(await response.text()), response);
    hooked.headers.set("X-Own", `${origin} ${typeof host}`);
    return hooked;
  },
};
