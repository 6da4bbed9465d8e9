// The platform asks origins for gzip whatever the script accepts. These tests pin what "Large objects" in
// docs/reference/caching.md says follows for large text and for ranges, and that its remedies work.

import { randomBytes } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { beforeEach, describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { RULES } from "./fixture/rules.ts";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const site = useSite({
  origins: { plain: { url: "http://origin.example.com", place: "weur" } },
  routes: [{ name: "plain", match: { paths: ["/http/*"] }, origin: "plain" }],
});
// Only the origin compresses here, so that each encoding shows what the origin was asked for.
beforeEach(() => site.platform.set({ rules: { ...RULES, compression: false } }));

/** Text that is above 8 MiB in gzip too. */
const TEXT = Buffer.from(randomBytes(9 * MiB).toString("base64"));
const PACKED = gzipSync(TEXT, { level: 1 });

/** Lets the origin serve the text as nginx does with this directive. Returns the headers of its requests. */
const serveText = (path: string, directive: "gzip on" | "gzip_static on" | "gzip off") =>
  site.serve(path, ({ headers }, response) => {
    const isPacked = directive !== "gzip off" && /gzip/.test(`${headers["accept-encoding"]}`);
    const common = { ...CACHEABLE, vary: "Accept-Encoding", ...(isPacked && { "content-encoding": "gzip" }) };
    if (isPacked && directive === "gzip on")
      return void response.writeHead(200, { ...common, etag: 'W/"1"' }).end(PACKED);
    const [file, etag] = isPacked ? [PACKED, '"gz"'] : [TEXT, '"1"'];
    const range = (headers["if-range"] ?? etag) === etag ? /^bytes=(\d+)-(\d*)$/.exec(`${headers.range}`) : null;
    if (range === null)
      return void response.writeHead(200, { ...common, etag, "content-length": file.length }).end(file);
    const [first, last] = [Number(range[1]), Math.min(Number(range[2] || file.length), file.length - 1)];
    const part = { "content-range": `bytes ${first}-${last}/${file.length}`, "content-length": last - first + 1 };
    response.writeHead(206, { ...common, etag, ...part }).end(file.subarray(first, last + 1));
  });

/** Checks the bytes of a download, and returns its `Cache-Status`. */
async function download(path: string, accepted = "gzip"): Promise<string> {
  const { body, headers } = await site.platform.fetch(path, { headers: { "accept-encoding": accepted } });
  expect((headers["content-encoding"] === "gzip" ? gunzipSync(body) : body).equals(TEXT)).toBe(true);
  return `${headers["cache-status"]}`;
}

async function fourthDownload(path: string): Promise<string> {
  for (let count = 0; count < 3; count += 1) await download(path);
  return download(path);
}

describe("text above 8 MiB", () => {
  test("is not cached behind gzip on, because the origin never sees the request for plain bytes", async () => {
    const requests = serveText("/dynamic.txt", "gzip on");
    expect(await fourthDownload("/dynamic.txt")).toMatch(/detail=too-large/);
    expect(new Set(requests.map((headers) => headers["accept-encoding"]))).toEqual(new Set(["gzip, br"]));
  });

  test("is cached behind gzip on if the script's Accept-Encoding reaches the origin", async () => {
    await site.platform.set({ rules: { originEncodings: false } });
    serveText("/direct.txt", "gzip on");
    expect(await fourthDownload("/direct.txt")).toMatch(/;hit/);
  });

  test.each(["gzip_static on", "gzip off"] as const)("is cached behind %s", async (directive) => {
    const path = `/${directive.replace(" ", "-")}.txt`;
    serveText(path, directive);
    expect(await fourthDownload(path)).toMatch(/;hit/);
    await download(path, "identity");
  });
});

test.each([
  ["https", "the plain file", TEXT, undefined],
  ["http", "the compressed file", PACKED, "gzip"],
])("behind gzip_static over %s, a request for plain bytes gets a range of %s", async (scheme, _, file, encoding) => {
  const path = `/${scheme}/ranges.txt`;
  serveText(path, "gzip_static on");
  const readRange = async (): Promise<string> => {
    const options = { headers: { "accept-encoding": "identity", range: "bytes=100-199" } };
    const { status, headers, body } = await site.platform.fetch(path, options);
    expect([status, headers["content-encoding"], body]).toEqual([206, encoding, file.subarray(100, 200)]);
    return `${headers["cache-status"]}`;
  };
  await readRange();
  await expect.poll(readRange).toMatch(/;hit/);
});

test("behind gzip_static, an uncached HEAD for plain bytes describes the compressed file", async () => {
  serveText("/head.txt", "gzip_static on");
  const { headers } = await site.platform.fetch("/head.txt", {
    method: "HEAD",
    headers: { "accept-encoding": "identity" },
  });
  expect([headers["content-encoding"], headers["content-length"]]).toEqual(["gzip", `${PACKED.length}`]);
});
