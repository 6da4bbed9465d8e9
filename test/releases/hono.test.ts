// The manual's example imports Hono without installing it, so an own Worker gets Meridian's copy. Hono 5 removes what
// these tests use. Raising it would break such Workers.

import { Hono } from "hono";
import { getConnInfo } from "hono/cloudflare-workers";
import { expect, test } from "vitest";

test("an own Worker can use Hono's adapter for Cloudflare, and read the path of its route", async () => {
  const app = new Hono().get("/hello/:name", (c) => c.json([getConnInfo(c).remote.address, c.req.routePath]));
  const response = await app.request("/hello/you", { headers: { "cf-connecting-ip": "192.0.2.1" } });
  expect(await response.json()).toEqual(["192.0.2.1", "/hello/:name"]);
});
