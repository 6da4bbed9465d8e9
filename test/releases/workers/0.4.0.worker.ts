// Own code as the manual of 0.4.0 taught it: a Hono app, a copy of the response, and Meridian's classes exported again.

import { Hono } from "hono";
import meridian, { type Environment } from "meridian/worker";

export { Hub, Meter, Shard } from "meridian/worker";

const app = new Hono<{ Bindings: Environment }>();
app.get("/paths", (c) => c.json(["/hello/ada", "/passed", "/copied", "/from-nothing"]));
app.get("/hello/:name", (c) => c.json({ hello: c.req.param("name") }));
app.get("/copied", async (c) => {
  const response = await meridian.fetch(c.req.raw, c.env, c.executionCtx as ExecutionContext);
  const copy = new Response(response.body, response);
  copy.headers.set("X-Own", "copied");
  return copy;
});
app.get("/from-nothing", (c) =>
  meridian.fetch(new Request(new URL("/other", c.req.url)), c.env, c.executionCtx as ExecutionContext),
);
app.all("*", (c) => meridian.fetch(c.req.raw, c.env, c.executionCtx as ExecutionContext));

export default app;
