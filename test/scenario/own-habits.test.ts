// What code for ordinary Workers expects, with the project in own-habits/. platform/own-habits.test.ts deploys it.

import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const REDIRECTS = {
  "/plain/moved": [302, "/target"],
  "/plain/kept": [307, "/target"],
  "/plain/round": [302, "/plain/round"],
};
const received = [];
const { url: origin } = await serve(async (request, response) => {
  const { method, url } = request;
  received.push(url);
  const [status, location] = REDIRECTS[url] ?? [];
  if (status !== undefined) return response.writeHead(status, { location }).end();
  response.writeHead(200, { "cache-control": "max-age=600", "content-type": "text/html", "content-encoding": "gzip" });
  response.end(gzipSync(`${method} ${url.split("?")[0]} ${await text(request)}`.trim()));
});

let cdn: Cdn;
beforeAll(async () => {
  cdn = await startCdn({ config: `${import.meta.dirname}/own-habits/meridian.config.json`, origin });
});
afterAll(() => cdn?.stop());

const textOf = async (...args) => (await cdn.fetch(...args)).text();
const jsonOf = async (...args) => (await cdn.fetch(...args)).json();

test("request.cf describes the place and the connection, and has no TLS only for a URL with http", async () => {
  expect(await jsonOf("/cf", { from: "JP" })).toMatchObject({
    ...{ country: "JP", city: "Tokyo", timezone: "Asia/Tokyo", asn: 64_496, tlsVersion: "TLSv1.3" },
    headers: { "cf-ray": expect.stringMatching(/^[\da-f]{16}-[A-Z]{3}$/) },
  });
  expect(await jsonOf("http://www.example.com/cf", { from: "US" })).toMatchObject({ city: "New York", tlsVersion: "" });
});

test("a test sets members for a visitor and for one request, and its country places the visitor", async () => {
  const visitor = cdn.visitor({ cf: { country: "JP", city: "京都" } });
  const cf = await (await visitor.fetch("/cf", { cf: { botManagement: { score: 1 } } })).json();
  expect(cf).toMatchObject({ city: "京都", continent: "AS", botManagement: { score: 1 } });
  expect(cf.headers).not.toHaveProperty("meridian-cf");
  expect((await visitor.fetch("/plain/staff")).status).toBe(200);
  await expect(cdn.fetch("/cf", { cf: "Kyoto" })).rejects.toThrow('an object such as { city: "Kyoto" } in cf');
});

test("meridian.fetch takes a URL or a text, and names the right call if it gets options", async () => {
  expect([await textOf("/url"), await textOf("/text")]).toEqual(["GET /variant-b", "GET /variant-b"]);
  expect(await textOf("/options")).toContain("meridian.fetch(new Request(url, init), env, ctx)");
});

test("a plain fetch of the own host has the cache and its access rules", async () => {
  expect(await (await cdn.cached("/plain/tea")).text()).toBe("GET /plain/tea");
  expect(await textOf("/plain/order", { method: "POST", body: "tea" })).toBe("POST /plain/order tea");
  expect((await cdn.fetch("/plain/staff", { from: "DE" })).status).toBe(403);
  expect(await textOf("/image")).toBe("GET /image");
});

test("it follows redirects as fetch does, but not for the visitor's own request", async () => {
  expect((await cdn.fetch("/plain/moved")).status).toBe(302);
  expect([await textOf("/follow?0"), await textOf("/follow?2")]).toEqual(["GET /target", "POST /target tea"]);
  expect(await textOf("/follow?1")).toContain("Too many redirects");
});

test("a plain fetch of another host does not pass the cache", async () => {
  const response = await cdn.fetch(`/other?url=${origin}/apart`);
  expect([response.cache.outcome, await response.text()]).toEqual(["none", "GET /apart"]);
});

test("a library's wrapper of env does not reach Meridian", async () => {
  expect(await textOf("/wrapped")).toBe("GET /wrapped");
});

test.for(["decoded", "text", "clone", "rewriter"])(
  "code with a decoder requests gzip, and reads the page: %s",
  async (way) => {
    for (const encodings of ["gzip, br", "gzip"])
      expect(await textOf(`/asks?${way}`, { headers: { "accept-encoding": encodings } })).toBe("GET /asks");
  },
);

test("the same code gets plain bytes where it has not requested gzip", async () => {
  expect(await textOf("/copies")).toBe("GET /copies");
});

test("the hook's ctx keeps work running after an exception", async () => {
  expect((await cdn.fetch("/fails")).status).toBe(502);
  await expect.poll(() => received).toContain("/report");
});

test.each([
  ["shorter", "/edits", "name=Ann&captcha=4711", "name=Ann"],
  ["longer", "/edits", "drink=tea", "drink=green-tea"],
  ["empty", "/edits", "&captcha=4711", ""],
  ["shorter, if it is large", "/edits", `${"x".repeat(200_000)}&captcha=4711`, "x".repeat(200_000)],
  ["another one in fetchOrigin", "/hook-edits", "from=the-visitor", "from=the-hook"],
])("own code can make a POST's body %s", async (_, path, body, received) => {
  expect(await textOf(path, { method: "POST", body })).toBe(`POST ${path} ${received}`.trim());
});
