// An origin without compression, over real sockets through shard and shield: the decoded bytes are the origin's,
// whichever client comes first, and one fill serves all encodings.

import { randomBytes } from "node:crypto";
import {
  brotliDecompressSync,
  createBrotliDecompress,
  createGunzip,
  createZstdDecompress,
  gunzipSync,
  gzipSync,
  zstdDecompressSync,
} from "node:zlib";
import { Agent, request } from "undici";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { type Page, type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";

const TEXT = Buffer.from(
  Array.from({ length: 3000 }, (_, line) => `<li>${line} ${(line * 7919) % 1013} sheep</li>\n`).join(""),
);
/** Short enough to be encoded in one piece. */
const SHORT = TEXT.subarray(0, 20_000);
const ENCODINGS = [
  ["br", "gzip, deflate, br, zstd", brotliDecompressSync],
  ["gzip", "gzip, deflate", gunzipSync],
  ["zstd", "gzip, zstd", zstdDecompressSync],
  [undefined, "identity", (bytes: Buffer) => bytes],
] as const;

let cdn: Running;
let origin: PlainOrigin;
const agent = new Agent();
beforeAll(async () => {
  origin = await startPlainOrigin();
  cdn = await startCdn({
    // The shield is in another region, so every response passes through both tiers.
    regions: ["weur", "enam"],
    input: {
      origins: { plain: { url: origin.url, shield: "enam" } },
      regions: { weur: {}, enam: {} },
      routes: [
        { name: "untouched", origin: "plain", match: { paths: ["/untouched/*"] }, compress: "off" },
        { name: "vouched", origin: "plain", match: { paths: ["/stale.css"] }, sameForAll: true },
        { name: "pages", origin: "plain" },
      ],
    },
  });
});
afterAll(async () => {
  await agent.destroy();
  await cdn?.end();
  await origin?.stop();
});

interface Got {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly bytes: Buffer;
}

/** A client in Germany, whose shard is not the shield. Returns the bytes as received. */
async function get(
  path: string,
  accepts: string,
  more: Record<string, string> = {},
  method: "GET" | "HEAD" = "GET",
): Promise<Got> {
  const headers = { "meridian-from": "DE", "accept-encoding": accepts, ...more };
  const response = await request(`${cdn.cluster.frontDoor}${path}`, { method, headers, dispatcher: agent });
  const bytes = Buffer.from(await response.body.arrayBuffer());
  return { status: response.statusCode, headers: response.headers, bytes };
}

/** The pages that `publish` has named, and how many requests the origin had got for each when the tests began. */
const published = new Map<string, Page>();
const earlierRequests = new Map<string, number>();

/**
 * Publishes a page before the tests begin, at a URL that has had its scout and of which nothing is stored. So its next
 * request is a fill, whose response may be encoded.
 */
const publish = (path: string, page: Page): void => void published.set(path, page);

/** The origin's requests for a published page since the tests began. */
const requestsFor = (path: string): number => origin.requests(path) - (earlierRequests.get(path) ?? 0);

// A purge takes a second, so all pages share one.
beforeAll(async () => {
  for (const [path, page] of published) {
    origin.pages.set(path, { ...page, ends: "well" });
    await cdn.prime(path, "DE");
  }
  await purge(...published.keys());
  for (const [path, page] of published) {
    origin.pages.set(path, page);
    earlierRequests.set(path, origin.requests(path));
  }
});

async function purge(...paths: readonly string[]): Promise<void> {
  const urls = paths.map((path) => `${cdn.cluster.frontDoor}${path}`);
  const { json } = await cdn.api("/v1/purges", { urls, wait: "applied" });
  expect(json).toMatchObject({ state: "complete" });
}

describe("text that the origin sends plain", () => {
  test("reaches its scout as it is, and the fill that follows serves every encoding", async () => {
    origin.pages.set("/cold", { body: TEXT });
    const scout = await get("/cold", "br");
    expect([scout.headers["content-encoding"], scout.bytes.equals(TEXT)]).toEqual([undefined, true]);
    expect(scout.headers.vary).toBe("Accept-Encoding");
    await cdn.filled();
    for (const [encoding, accepts, decode] of ENCODINGS) {
      const got = await get("/cold", accepts);
      expect([got.headers["content-encoding"], decode(got.bytes).equals(TEXT)]).toEqual([encoding, true]);
    }
    expect(origin.requests("/cold")).toBe(2);
  });

  test("says that it varies by encoding also when it is fetched to compare a cookie", async () => {
    origin.pages.set("/compared", { body: TEXT });
    await cdn.prime("/compared", "DE");
    const { headers } = await get("/compared", "br", { cookie: "h3=1" });
    expect([headers["cache-status"], headers.vary]).toEqual([expect.stringContaining("=compared"), "Accept-Encoding"]);
  });

  const sized = [TEXT, SHORT].flatMap((body) => ENCODINGS.map((encoding) => [...encoding, body] as const));
  for (const [encoding, , , body] of sized)
    publish(`/once/${encoding}/${body.byteLength}`, { body, headers: { etag: '"v1"' } });
  test.each(sized)(
    "is sent as %s to a client with %j, on misses and hits, and the origin gets one request",
    async (...row) => {
      const [encoding, accepts, decode, body] = row;
      const path = `/once/${encoding}/${body.byteLength}`;
      for (const outcome of [/fwd=(?:uri|vary)-miss;.*stored/, HIT, HIT]) {
        const got = await get(path, accepts);
        expect(cacheStatusOf({ ...got, text: "" })).toMatch(outcome);
        expect(got.headers["content-encoding"]).toBe(encoding);
        expect(got.headers.vary).toBe("Accept-Encoding");
        expect(got.headers.etag).toBe(encoding === undefined ? '"v1"' : 'W/"v1~meridian"');
        expect(decode(got.bytes).equals(body)).toBe(true);
        if (encoding !== undefined) expect(got.bytes.byteLength).toBeLessThan(body.byteLength / 3);
        expect(Object.keys(got.headers).filter((name) => name.startsWith("meridian-internal"))).toEqual([]);
      }
      expect(requestsFor(path)).toBe(1);
    },
  );

  test("costs a scout and a fill for forty clients of every kind at once", async () => {
    origin.pages.set("/crowd", { body: TEXT });
    const kinds = Array.from({ length: 40 }, (_, index) => ENCODINGS[index % ENCODINGS.length] ?? ENCODINGS[0]);
    const responses = await Promise.all(kinds.map(([, accepts]) => get("/crowd", accepts)));
    const isScout = (got: Got): boolean => cacheStatusOf({ ...got, text: "" }).endsWith("detail=scout");
    expect(responses.filter(isScout)).toHaveLength(1);
    for (const [index, got] of responses.entries()) {
      const [encoding, , decode] = (isScout(got) ? undefined : kinds[index]) ?? ENCODINGS[3];
      expect([got.headers["content-encoding"], decode(got.bytes).equals(TEXT)]).toEqual([encoding, true]);
    }
    await cdn.filled();
    expect(origin.requests("/crowd")).toBe(2);
  });

  publish("/head", { body: TEXT, headers: { etag: '"v1"' } });
  test("has its length on a hit, and HEAD has the same headers as GET", async () => {
    const cold = await get("/head", "br", {}, "HEAD");
    await get("/head", "br");
    const hit = await get("/head", "br");
    const cached = await get("/head", "br", {}, "HEAD");
    expect(hit.headers["content-length"]).toBe(`${hit.bytes.byteLength}`);
    for (const name of ["content-encoding", "etag", "vary", "content-type", "accept-ranges"]) {
      expect([name, cold.headers[name], cached.headers[name]]).toEqual([name, hit.headers[name], hit.headers[name]]);
    }
    expect(cached.headers["content-length"]).toBe(hit.headers["content-length"]);
    // Nothing has been encoded yet, so the encoded length is unknown, and the uncompressed length would be wrong.
    expect(cold.headers["content-length"]).toBeUndefined();
  });

  publish("/known", { body: TEXT, headers: { etag: '"v1"' } });
  test("gets a 304 for a client that already has it, by the tag that the client got", async () => {
    const { headers } = await get("/known", "br");
    const again = await get("/known", "br", { "if-none-match": String(headers.etag) });
    expect([again.status, again.headers.etag, again.bytes.byteLength]).toEqual([304, 'W/"v1~meridian"', 0]);
    expect((await get("/known", "br", { "if-none-match": '"v2"' })).status).toBe(200);
  });

  // Its route has `sameForAll`, without which a response that is never fresh is not shared.
  publish("/stale.css", {
    body: TEXT,
    headers: { "content-type": "text/css", etag: '"v1"', "cache-control": "max-age=0" },
  });
  test("is revalidated with the origin's own tag, and keeps its encoding", async () => {
    const first = await get("/stale.css", "br");
    const again = await get("/stale.css", "br");
    expect(origin.lastRequest("/stale.css")?.["if-none-match"]).toBe('"v1"');
    expect(cacheStatusOf({ ...again, text: "" })).toContain("fwd-status=304");
    expect(again.bytes.equals(first.bytes)).toBe(true);
    expect(brotliDecompressSync(again.bytes).equals(TEXT)).toBe(true);
  });

  publish("/range", { body: TEXT, headers: { etag: '"v1"' } });
  test("serves a range with plain bytes, whatever encodings its client accepts", async () => {
    await get("/range", "br");
    await get("/range", "identity");
    const encoded = await get("/range", "br");
    expect([encoded.status, encoded.headers["accept-ranges"]]).toEqual([200, "none"]);
    expect(brotliDecompressSync(encoded.bytes).equals(TEXT)).toBe(true);
    for (const accepted of ["br", "identity"]) {
      const plain = await get("/range", accepted, { range: "bytes=5-9", "if-range": '"v1"' });
      expect([plain.status, plain.headers["content-range"]]).toEqual([206, `bytes 5-9/${TEXT.byteLength}`]);
      expect(plain.bytes.equals(TEXT.subarray(5, 10))).toBe(true);
    }
  });

  publish("/ranges", { body: TEXT, headers: { etag: '"v1"' } });
  test("has all requested ranges, also from an edge's copy", async () => {
    const lengths: number[] = [];
    const atEdge = async () => {
      // Only whole responses are copied.
      await get("/ranges", "identity");
      const got = await get("/ranges", "identity", { range: "bytes=0-1,5000-5001" });
      lengths.push(got.bytes.byteLength);
      return got.headers["cache-status"];
    };
    await expect.poll(atEdge, { interval: 50 }).toMatch(/^meridian-edge;hit/);
    expect(Math.min(...lengths)).toBeGreaterThan(4);
  });

  publish("/part-first", { body: TEXT, headers: { etag: '"v1"' } });
  test("is never assembled from parts, whichever was requested first", async () => {
    const part = await get("/part-first", "br", { range: "bytes=5-9" });
    if (part.status === 206) expect(part.bytes.equals(TEXT.subarray(5, 10))).toBe(true);
    const whole = await get("/part-first", "br");
    const decoded = whole.headers["content-encoding"] === "br" ? brotliDecompressSync(whole.bytes) : whole.bytes;
    expect([whole.status, decoded.equals(TEXT)]).toEqual([200, true]);
  });

  publish("/purged", { body: TEXT });
  test("is purged in all encodings at once", async () => {
    for (const [, accepts] of ENCODINGS) await get("/purged", accepts);
    origin.pages.set("/purged", { body: Buffer.concat([Buffer.from("new "), TEXT]) });
    await purge("/purged");
    for (const [, accepts, decode] of ENCODINGS) {
      expect(
        decode((await get("/purged", accepts)).bytes)
          .subarray(0, 4)
          .toString(),
      ).toBe("new ");
    }
    expect(requestsFor("/purged")).toBe(2);
  });

  publish("/chunked", { body: TEXT, ends: "chunked" });
  publish("/short", { body: Buffer.from("short"), ends: "chunked" });
  test("of unknown length is encoded, and stays plain if it is short", async () => {
    expect(brotliDecompressSync((await get("/chunked", "br")).bytes).equals(TEXT)).toBe(true);
    const short = await get("/short", "br");
    expect([short.headers["content-encoding"], short.bytes.toString()]).toEqual([undefined, "short"]);
  });

  for (const encoding of ["br", "gzip", "zstd"]) publish(`/held/${encoding}`, { body: TEXT, ends: "held" });
  test.each([
    ["br", createBrotliDecompress],
    ["gzip", createGunzip],
    ["zstd", createZstdDecompress],
  ] as const)("in %s can be read as far as the origin has sent it", async (encoding, decoder) => {
    const path = `/held/${encoding}`;
    const headers = { "meridian-from": "DE", "accept-encoding": encoding };
    const { body } = await request(`${cdn.cluster.frontDoor}${path}`, { headers, dispatcher: agent });
    const decoded = body.pipe(decoder());
    let text = "";
    for await (const chunk of decoded) {
      text += chunk;
      // The second half is sent only after the client has received the whole first half.
      if (text.length >= TEXT.byteLength / 2) origin.finish();
    }
    expect(text).toBe(TEXT.toString());
  });

  publish("/refuses", { body: TEXT });
  test("is sent plain to clients that refuse every encoding, even identity", async () => {
    const got = await get("/refuses", "identity;q=0, *;q=0");
    expect([got.status, got.bytes.equals(TEXT)]).toEqual([200, true]);
  });
});

describe("responses that must not be encoded", () => {
  const kinds: [string, Buffer, Record<string, string>][] = [
    ["pictures", randomBytes(5000), { "content-type": "image/jpeg" }],
    [
      "what the origin encoded",
      gzipSync(TEXT),
      { "content-encoding": "gzip", vary: "accept-encoding", etag: '"v1-gzip"' },
    ],
    ["what says no-transform", TEXT, { "cache-control": "max-age=300, no-transform" }],
    ["what is not stored", TEXT, { "cache-control": "no-store" }],
    ["event streams", TEXT, { "content-type": "text/event-stream" }],
  ];
  const pathOf = (name: string): string => `/alone/${encodeURIComponent(name)}`;
  for (const [name, body, headers] of kinds) publish(pathOf(name), { body, headers });
  test.each(kinds)("%s: bytes, tag and length are the origin's", async (name, body, headers) => {
    for (const _time of ["miss", "again"]) {
      const got = await get(pathOf(name), "br, gzip");
      expect(got.bytes.equals(body)).toBe(true);
      expect(got.headers["content-encoding"]).toBe(headers["content-encoding"]);
      expect([got.headers.etag, got.headers.vary]).toEqual([headers.etag, headers.vary]);
    }
  });

  publish("/untouched/page", { body: TEXT, headers: { etag: '"v1"' } });
  test("text on a route that turns compression off", async () => {
    const got = await get("/untouched/page", "br");
    expect([got.headers["content-encoding"], got.headers.etag, got.bytes.equals(TEXT)]).toEqual([
      undefined,
      '"v1"',
      true,
    ]);
  });
});

describe("a truncated body", () => {
  const bodies = [
    ["truncated", 200_000],
    ["truncated", 10_000],
    ["truncated-chunked", 200_000],
  ] as const;
  for (const [ends, length] of bodies)
    publish(`/${ends}/${length}`, { body: Buffer.from(randomBytes(length).toString("hex")), ends });
  test.each(bodies)("breaks off when it is encoded, too (%s, %d bytes), and is not stored", async (ends, length) => {
    const path = `/${ends}/${length}`;
    for (const accepts of ["br", "gzip", "zstd"]) await expect(get(path, accepts)).rejects.toThrow();
    origin.pages.set(path, { body: TEXT });
    expect(brotliDecompressSync((await get(path, "br")).bytes).equals(TEXT)).toBe(true);
  });
});
