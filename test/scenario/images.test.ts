// Images with the control API and signed URLs, in workerd. test/deployed/images.test.ts has the cache's rules.

import { createHmac } from "node:crypto";
import { beforeAll, expect, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";
/** Decoders ignore the padding, so every result is smaller. */
const PNG = Buffer.concat([Buffer.from(PIXEL, "base64"), Buffer.alloc(2_000)]);
const KEY = "k".repeat(43);
const IMG = { headers: { accept: "image/webp" } };

const site = await serve(({ url }, response) => {
  const body = url === "/huge.png" ? Buffer.alloc(8 * 2 ** 20 + 1) : url === "/broken.png" ? "no picture" : PNG;
  const version = url === "/huge.png" && { etag: '"1"', "content-length": body.length };
  response.writeHead(200, { "content-type": "image/png", "cache-control": "max-age=600", ...version });
  response.end(body);
});

let cdn: Cdn;
beforeAll(async () => {
  const actions = { signed: { keys: { one: "URL_KEY" } } };
  const routes = [
    { name: "paid", match: { paths: ["/paid/*"] }, origin: "site", images: {}, actions },
    { name: "all", origin: "site", images: {} },
  ];
  cdn = await startCdn({
    config: { origins: { site: { url: site.url } }, regions: { weur: {} }, routes },
    env: { URL_KEY: KEY },
  });
  return cdn.stop;
});

function api(path: string, body?: object): Promise<string> {
  const headers = { authorization: `Bearer ${cdn.control.token}`, "content-type": "application/json" };
  const init = body && { method: "POST", body: JSON.stringify(body) };
  return fetch(cdn.control.api + path, { headers, ...init }).then((response) => response.text());
}

const explained = async (path: string): Promise<unknown> =>
  JSON.parse(await api(`/v1/explain?live=true&url=${encodeURIComponent(cdn.url + path)}`));

test("a prefetch makes only the size that browsers get, which is counted and explained", async () => {
  await api("/v1/prefetch", { urls: [`${cdn.url}/a.png?w=600`] });
  const response = await cdn.fetch("/a.png?w=640", IMG);
  expect([response.headers.get("content-type"), response.cache.outcome]).toEqual(["image/webp", "hit"]);
  expect(await explained("/a.png?w=600")).toMatchObject({ image: { width: 640 } });
  await expect
    .poll(() => api("/metrics"), { interval: 250, timeout: 15_000 })
    .toMatch(/^meridian_images_total.*"made".* 1$/m);
});

test("a refill makes the sizes that visitors got, and no other", async () => {
  const sizes = ["/b.png?w=384", "/b.png?w=1200"];
  for (const path of sizes) await (await cdn.cached(path, IMG)).arrayBuffer();
  const purged = await api("/v1/purges", { urls: [`${cdn.url}/b.png`], refill: 9, wait: "complete" });
  expect(JSON.parse(purged).refill).toMatchObject({ urls: 2, warm: 2, failures: [] });
  for (const path of sizes) {
    const { headers, cache } = await cdn.fetch(path, IMG);
    expect([headers.get("content-type"), cache.outcome]).toEqual(["image/webp", "hit"]);
  }
  expect((await cdn.fetch("/b.png?w=640", IMG)).cache.outcome).not.toBe("hit");
});

test("prefetch and explain say why a broken image has no size", async () => {
  expect(await api("/v1/prefetch", { urls: [`${cdn.url}/broken.png?w=640`] })).toContain("the image is broken");
  expect(await (await cdn.cached("/broken.png?w=640", { headers: { accept: "*/*" } })).text()).toBe("no picture");
  expect(await explained("/broken.png?w=640")).toMatchObject({ image: { reason: "failed" } });
  await expect
    .poll(async () => JSON.parse(await api("/v1/stats")).originalImages, { interval: 250, timeout: 15_000 })
    .toMatchObject([{ reason: "failed" }]);
});

test("explain promises no size for an original that is too large or unknown", async () => {
  expect(await explained("/huge.png?w=640")).toMatchObject({ image: { text: expect.stringContaining("8 MiB") } });
  // Without a width, no size is attempted, so no shard has a note.
  await (await cdn.cached("/huge.png", { headers: { accept: "*/*" } })).arrayBuffer();
  expect(await explained("/huge.png?w=640")).toMatchObject({ image: { reason: "too-large" } });
});

test("a signed URL opens its own width and no other", async () => {
  const expires = 4_000_000_000;
  const text = ["meridian-signed-url-v1", new URL(cdn.url).host, "url /paid/a.png?w=384", expires, "-"].join("\n");
  const signature = createHmac("sha256", KEY).update(text).digest("base64url");
  const query = `meridian-expires=${expires}&meridian-key=one&meridian-signature=${signature}`;
  expect((await cdn.fetch(`/paid/a.png?w=384&${query}`, IMG)).headers.get("content-type")).toBe("image/webp");
  for (const other of ["w=384", `w=1920&${query}`])
    expect((await cdn.fetch(`/paid/a.png?${other}`, IMG)).status).toBe(403);
});
