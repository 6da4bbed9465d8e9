// `POST /v1/prefetch`: authorization, validation of the body, and progress line by line.

import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { type PrefetchLine, prefetchLineSchema } from "../../../control-plane/api/prefetch/lines.ts";
import { Deployment, type TOKENS } from "./deployment.ts";

const postPrefetch = (world: Deployment, body: unknown, as: keyof typeof TOKENS = "prefetch"): Promise<Response> =>
  world.post("/v1/prefetch", body, { as });

const linesOf = async (response: Response): Promise<PrefetchLine[]> =>
  (await response.text())
    .trimEnd()
    .split("\n")
    .map((line) => prefetchLineSchema.parse(JSON.parse(line)));

async function* byteByByte(bytes: Uint8Array) {
  for (const byte of bytes) yield Uint8Array.of(byte);
}

test("URLs are prefetched in all regions of the deployment, unless some are named", async () => {
  const world = await Deployment.start();
  const response = await postPrefetch(world, { urls: ["https://shop.example/a", "https://SHOP.example:443/a"] });
  expect([response.status, response.headers.get("content-type")]).toEqual([200, "application/jsonl"]);
  const lines = await linesOf(response);
  expect(lines[0]).toEqual({ kind: "began", urls: 1, regions: 3, visits: 3 });
  expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 3, left: [] });
  expect(world.prefetched.map(({ region }) => region)).toEqual(["enam", "weur", "apac"]);
  await linesOf(await postPrefetch(world, { urls: ["https://shop.example/a"], regions: ["apac"] }));
  expect(world.prefetched.at(-1)).toEqual({ url: "https://shop.example/a", region: "apac" });
});

test.each<[string, (text: string) => Buffer]>([
  ["gzip", (text) => gzipSync(text)],
  ["gzip within gzip", (text) => gzipSync(gzipSync(text))],
  ["UTF-16", (text) => Buffer.from(`\uFEFF${text}`, "utf16le")],
])("a sitemap in %s is read", async (_what, encode) => {
  const world = await Deployment.start();
  const sitemap = "<urlset><url><loc>https://shop.example/b</loc></url></urlset>";
  const usual = world.respondToPrefetch;
  world.respondToPrefetch = (query) => {
    const prefetched = usual(query);
    return query.keep === undefined || prefetched.kind !== "answered"
      ? prefetched
      : { ...prefetched, content: byteByByte(encode(sitemap)) };
  };
  const lines = await linesOf(
    await postPrefetch(world, { sitemap: "https://shop.example/sitemap.xml.gz", regions: ["weur"] }),
  );
  expect(lines.map(({ kind }) => kind)).toEqual(["sitemap", "began", "visited", "ended"]);
  expect(world.prefetched.at(-1)?.url).toBe("https://shop.example/b");
});

test.each<[string, Uint8Array]>([
  ["what only looks packed", new Uint8Array([0x1f, 0x8b, 1, 2, 3])],
  ["what is packed three times", new Uint8Array(gzipSync(gzipSync(gzipSync("https://shop.example/b"))))],
  ["what is no UTF-8", new Uint8Array([0x3c, 0xff, 0xfe])],
  ["what is packed but not whole", gzipSync("https://shop.example/b").subarray(0, -9)],
])("%s is reported as no sitemap, and the prefetch continues", async (_what, content) => {
  const world = await Deployment.start();
  const usual = world.respondToPrefetch;
  world.respondToPrefetch = (query) => ({ ...usual(query), content: byteByByte(content) }) as ReturnType<typeof usual>;
  const lines = await linesOf(
    await postPrefetch(world, { sitemap: "https://shop.example/s.xml", urls: ["https://shop.example/"] }),
  );
  expect(lines[0]).toMatchObject({ kind: "no-sitemap", detail: expect.stringContaining("not text") });
  expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 3 });
});

test.each([
  [49, { kind: "sitemap", locations: 1 }],
  [51, { kind: "no-sitemap", detail: expect.stringContaining("more than 52428800 bytes") }],
])("a sitemap that unpacks to %i MiB gives %j", async (size, line) => {
  const world = await Deployment.start();
  const usual = world.respondToPrefetch;
  const comments = `<!--${" ".repeat(1_017)}-->`.repeat(size * 1_024);
  const packed = gzipSync(`<urlset>${comments}<url><loc>https://shop.example/b</loc></url></urlset>`, { level: 1 });
  world.respondToPrefetch = (query) => ({ ...usual(query), content: new Blob([packed]).stream() });
  expect((await linesOf(await postPrefetch(world, { sitemap: "https://shop.example/s.xml.gz" })))[0]).toMatchObject(
    line,
  );
});

test("a prefetch ends by itself after its client disconnects", async () => {
  const world = await Deployment.start();
  const response = await postPrefetch(world, { urls: ["https://shop.example/a", "https://shop.example/b"] });
  await response.body?.cancel();
  await Promise.all(world.background);
  expect(world.prefetched).toHaveLength(6);
  expect(world.log).toEqual([]);
});

describe("a token that is limited to hosts", () => {
  test("prefetches URLs there", async () => {
    const world = await Deployment.start();
    expect((await postPrefetch(world, { urls: ["https://shop.example/"] }, "shop")).status).toBe(200);
  });

  test("prefetches nothing elsewhere, and gets the list of URLs outside its hosts", async () => {
    const world = await Deployment.start();
    const body = { urls: ["https://shop.example/", "https://a.example/"], sitemap: "https://b.example/s.xml" };
    const response = await postPrefetch(world, body, "shop");
    expect(response.status).toBe(403);
    expect(await response.json()).toMatchObject({
      code: "host-not-allowed",
      errors: [{ pointer: "/urls/1" }, { pointer: "/sitemap" }],
    });
    expect(world.prefetched).toEqual([]);
  });
});

test.each<[string, unknown, string]>([
  ["nothing to prefetch", {}, ""],
  ["no URL", { urls: ["/a"] }, "/urls/0"],
  ["a file", { sitemap: "file:///etc/passwd" }, "/sitemap"],
  ["a region that is none", { urls: ["https://a.example/"], regions: ["moon"] }, "/regions/0"],
  ["a region of no use here", { urls: ["https://a.example/"], regions: ["me"] }, "/regions/0"],
  ["no purge's id", { urls: ["https://a.example/"], after: "yesterday" }, "/after"],
  ["a skip without a sitemap", { urls: ["https://a.example/"], skip: 1 }, "/skip"],
  ["a misspelt member", { url: ["https://a.example/"] }, "/url"],
  ["too many URLs", { urls: new Array(5001).fill("https://a.example/") }, "/urls"],
])("a body with %s is refused with the location", async (_what, body, pointer) => {
  const world = await Deployment.start();
  const response = await postPrefetch(world, body);
  expect(response.status).toBe(422);
  expect(await response.json()).toMatchObject({ code: "invalid-body", errors: [{ pointer }] });
  expect(world.prefetched).toEqual([]);
});
