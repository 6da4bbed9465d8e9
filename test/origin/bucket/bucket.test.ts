// An R2 bucket responds like an HTTP server. The bucket is the platform's own, in its local runtime.

import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleWorker, COMPATIBILITY } from "../../../control-plane/local/bundle/bundle.node.ts";

let miniflare: Miniflare;
beforeAll(async () => {
  const contents = await bundleWorker(fileURLToPath(new URL("./bucket-only.worker.ts", import.meta.url)));
  miniflare = new Miniflare(
    convertV4MiniflareOptions({
      modules: [{ type: "ESModule", path: "worker.js", contents }],
      compatibilityDate: COMPATIBILITY.date,
      compatibilityFlags: [...COMPATIBILITY.flags],
      cf: false,
      r2Buckets: ["BUCKET"],
    }),
  );
  const bucket = await miniflare.getR2Bucket("BUCKET");
  await bucket.put("docs/index.html", "<h1>Docs</h1>", {
    httpMetadata: { contentType: "text/html", cacheControl: "max-age=60" },
    customMetadata: { "cache-tag": "docs" },
  });
  await bucket.put("a é.txt", "0123456789");
});
afterAll(() => miniflare?.dispose());

async function send(path: string, headers: Record<string, string> = {}, method = "GET") {
  const response = await miniflare.dispatchFetch(`http://media.test${path}`, { headers, method });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

test("an object has its metadata and tags, and a folder means its index page", async () => {
  const { status, headers, text } = await send("/docs/");
  expect([status, text]).toEqual([200, "<h1>Docs</h1>"]);
  expect(Object.fromEntries(headers)).toMatchObject({
    "content-type": "text/html",
    "cache-control": "max-age=60",
    "cache-tag": "docs",
    etag: expect.stringMatching(/^"/),
  });
  const head = await send("/docs/index.html", {}, "HEAD");
  expect([head.status, head.headers.get("etag"), head.text]).toEqual([200, headers.get("etag"), ""]);
});

test.each([
  ["bytes=2-4", 206, "234", "bytes 2-4/10"],
  ["bytes=7-", 206, "789", "bytes 7-9/10"],
  ["bytes=-2", 206, "89", "bytes 8-9/10"],
  ["bytes=0-99", 200, "0123456789", null],
  ["bytes=50-60", 200, "0123456789", null],
] as const)("the range %s gets %i", async (range, status, text, contentRange) => {
  const response = await send("/a%20%C3%A9.txt", { range });
  expect([response.status, response.text, response.headers.get("content-range")]).toEqual([status, text, contentRange]);
});

test("conditions are evaluated, and a changed object is sent whole", async () => {
  const path = "/a%20%C3%A9.txt";
  const etag = (await send(path)).headers.get("etag") ?? "";
  const statuses = async (...headerSets: Record<string, string>[]) =>
    Promise.all(headerSets.map(async (headers) => (await send(path, headers)).status));
  expect(
    await statuses(
      { "if-none-match": etag },
      { "if-none-match": '"other"' },
      { "if-match": '"other"' },
      { range: "bytes=0-1", "if-range": etag },
      { range: "bytes=0-1", "if-range": '"other"' },
    ),
  ).toEqual([304, 200, 412, 206, 200]);
});

test.each([
  ["a key that is too long", `/${"k".repeat(1_025)}`, {}, 404],
  ["a malformed If-None-Match", "/docs/", { "if-none-match": "v1" }, 200],
  ["a malformed If-Match", "/docs/", { "if-match": "v1" }, 200],
] as const)(
  "%s gets a response, not an error that would count against the bucket",
  async (_, path, headers, status) => {
    expect((await send(path, headers)).status).toBe(status);
  },
);

test("unknown objects are 404, and nobody can write", async () => {
  expect((await send("/none")).status).toBe(404);
  expect((await send("/%zz")).status).toBe(404);
  expect((await send("/docs/index.html", {}, "DELETE")).status).toBe(405);
  expect((await send("/docs/index.html")).status).toBe(200);
});
