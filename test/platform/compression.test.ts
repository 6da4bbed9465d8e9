// Text that the platform compresses on its way from the origin, and the same without that rule. Visitors are in another
// region than the origin, so a shield is in between.

import { randomBytes } from "node:crypto";
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { inFrames } from "../fixtures/zstd-frames.node.ts";
import { SITE } from "./fixture/platform.node.ts";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const site = useSite();
const PAGE = Buffer.from("Text of the page. ".repeat(100));
const FILE = randomBytes(9 * MiB);

/** Lets the origin serve a file, and returns the headers of its requests. */
const serveFile = (path: string, file: Buffer, etag: string) =>
  site.serve(path, (_, response) =>
    response.writeHead(200, { ...CACHEABLE, etag, "content-length": file.length }).end(file),
  );

/** Checks the bytes of a download, and returns its `Cache-Status`. */
async function download(path: string, file: Buffer, extraHeaders: Record<string, string> = {}): Promise<string> {
  const options = { from: "enam", headers: { "accept-encoding": "br", ...extraHeaders } } as const;
  const { body, headers } = await site.platform.fetch(path, options);
  expect((headers["content-encoding"] === "br" ? brotliDecompressSync(body) : body).equals(file)).toBe(true);
  return `${headers["cache-status"]}`;
}

describe.each([true, false])("if the platform's compression is %s", (compression) => {
  test("a page is cached, and a client without encodings can read it", async () => {
    await site.platform.set({ rules: { compression } });
    const path = `/page-${compression}`;
    serveFile(path, PAGE, '"1"');
    await expect.poll(() => download(path, PAGE)).toMatch(/;hit/);
    await download(path, PAGE, { "accept-encoding": "identity" });
  });

  test("a stale page is revalidated by its entity tag", async () => {
    await site.platform.set({ rules: { compression } });
    const path = `/revalidated-${compression}`;
    site.serve(path, ({ headers }, response) => {
      const isCurrent = headers["if-none-match"]?.replace("W/", "") === '"1"';
      response.writeHead(isCurrent ? 304 : 200, { ...CACHEABLE, etag: '"1"' }).end(isCurrent ? undefined : PAGE);
    });
    await expect.poll(() => download(path, PAGE)).toMatch(/;hit/);
    await site.platform.purge({ urls: [`${SITE}${path}`], soft: true });
    await expect.poll(() => download(path, PAGE)).toMatch(/;fwd-status=304/);
  });

  test("members get their own page, and a cookie that changes nothing gets hits", async () => {
    await site.platform.set({ rules: { compression } });
    const path = `/greeting-${compression}`;
    const pageOf = (name = "guest") => Buffer.from(`Hello ${name}. ${PAGE}`);
    site.serve(path, ({ headers }, response) =>
      response.writeHead(200, CACHEABLE).end(pageOf(/shopper=(\w+)/.exec(headers.cookie ?? "")?.[1])),
    );
    await expect.poll(() => download(path, pageOf())).toMatch(/;hit/);
    for (const name of "abcdefgh") await download(path, pageOf(name), { cookie: `shopper=${name}` });
    let visitors = 0;
    const returning = () =>
      download(path, pageOf(), { cookie: `visitor=${visitors++}`, "accept-encoding": "br, zstd" });
    await expect.poll(returning).toMatch(/;hit/);
  });

  test("a large file is cached in segments", async () => {
    await site.platform.set({ rules: { compression } });
    const path = `/strong-${compression}.txt`;
    const requests = serveFile(path, FILE, '"1"');
    for (let count = 0; count < 3; count += 1) await download(path, FILE);
    expect(await download(path, FILE)).toMatch(/;hit/);
    expect(requests.length).toBeLessThanOrEqual(compression ? 3 : 2);
  });

  test("no tier claims to store a large file whose tag is always weak", async () => {
    await site.platform.set({ rules: { compression } });
    const path = `/weak-${compression}.txt`;
    serveFile(path, FILE, 'W/"1"');
    for (let count = 0; count < 3; count += 1) await download(path, FILE);
    const status = await download(path, FILE);
    expect(status).toMatch(/meridian-shield.*detail=too-large.*meridian-shard.*detail=too-large/);
    expect(status).not.toContain(";stored");
  });
});

test("long text that is stored in br arrives whole in every other encoding, without the origin", async () => {
  await site.platform.set({ rules: { compression: false } });
  const feed = Buffer.alloc(24 * MiB, PAGE);
  const requests = site.serve("/feed", (_, response) => response.writeHead(200, CACHEABLE).end(feed));
  await expect.poll(() => download("/feed", feed)).toMatch(/;hit/);
  const before = requests.length;
  const decoders = { identity: (body: Buffer) => body, gzip: gunzipSync, zstd: zstdDecompressSync };
  for (const [encoding, decode] of Object.entries(decoders)) {
    const { body, isWhole } = await site.platform.fetch("/feed", { headers: { "accept-encoding": encoding } });
    expect(isWhole && decode(body).equals(feed), encoding).toBe(true);
  }
  expect(requests.length).toBe(before);
});

test("members get their own page if it differs only after its first zstd frame", async () => {
  const pageOf = (name = "guest") => inFrames(PAGE, `Hello ${name}.`);
  site.serve("/frames", ({ headers }, response) =>
    response
      .writeHead(200, { ...CACHEABLE, "content-encoding": "zstd" })
      .end(pageOf(/reader=(\w+)/.exec(headers.cookie ?? "")?.[1])),
  );
  const zstd = { "accept-encoding": "zstd" };
  await expect.poll(() => download("/frames", pageOf(), zstd)).toMatch(/;hit/);
  for (const name of "abcdefgh") await download("/frames", pageOf(name), { ...zstd, cookie: `reader=${name}` });
});

describe("text that only the platform may compress for a client", () => {
  const browser = { "accept-encoding": "gzip, br" };

  test("can be saved with the tag just read, whether the platform has weakened it or not", async () => {
    await site.platform.set({ rules: { compression: false } });
    site.serve("/note", ({ method, headers }, response) => {
      const responseHeaders = { "content-type": "application/json", "cache-control": "private", etag: '"1"' };
      if (method === "GET") response.writeHead(200, responseHeaders).end(PAGE);
      else response.writeHead(headers["if-match"] === '"1"' ? 204 : 412).end();
    });
    const { etag } = (await site.platform.fetch("/note", { headers: browser })).headers;
    const save = async (tag: string) =>
      (await site.platform.fetch("/note", { method: "PUT", headers: { ...browser, "if-match": tag } })).status;
    expect([await save(`W/${etag}`), await save(`${etag}`), await save('W/"1"')]).toEqual([204, 204, 412]);
  });

  test.each(["if-range", "if-match"])("is resumed with %s only if its tag has stayed strong", async (condition) => {
    await site.platform.set({ rules: { compression: false } });
    const path = `/resumed-${condition}.txt`;
    serveFile(path, PAGE.subarray(0, 100), '"1"');
    await site.platform.store(path, { headers: browser });
    const { etag } = (await site.platform.fetch(path, { headers: browser })).headers;
    const resume = (tag: string) => site.platform.fetch(path, { headers: { range: "bytes=5-", [condition]: tag } });
    expect(await resume(`${etag}`)).toMatchObject({ status: 206, headers: { etag } });
    expect((await resume(`W/${etag}`)).status).toBe(200);
  });
});
