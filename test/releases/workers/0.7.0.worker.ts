// Own code for 0.7.0 whose default export is a router. That router answers every unknown property with a function.

import { Router } from "itty-router";
import meridian from "meridian/worker";

export default Router()
  .get("/paths", () => Response.json(["/ping", "/passed", "/unzipped"]))
  .get("/ping", () => new Response("pong"))
  // Its origin always compresses.
  .get("/unzipped", async (request, env, ctx) => {
    const { body } = await meridian.fetch(
      new Request(request.url, { headers: { "Accept-Encoding": "gzip" } }),
      env,
      ctx,
    );
    return new Response(body.pipeThrough(new DecompressionStream("gzip")), { headers: { "X-Own": "unzipped" } });
  })
  .all("*", (request, env, ctx) => meridian.fetch(request, env, ctx));
