// Ranges and conditions work as they do without a CDN, on every way of a request. Only `If-Modified-Since` is ignored for
// a response that a shard does not store. The deployed script, on virtual time.

import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { SlowSite } from "./slow-site.node.ts";

const script = await scriptOf();
const TABLE = Array.from({ length: 2_000 }, (_, row) => `${row},tea\n`).join("");
const [BEFORE, MODIFIED] = ["Sat, 01 Jan 2000 00:00:00 GMT", "Mon, 01 Jan 2001 00:00:00 GMT"];

/** An origin with one file. It evaluates conditions, and its 304 is bare. */
async function siteWith(headers, { compresses = false, route = {} } = {}) {
  const site = await SlowSite.start(script, { route, pageAt: () => ({}) });
  const statuses = [];
  function respond(request) {
    const received = Object.fromEntries(request.headers);
    if (received["if-match"] === '"old"' || received["if-unmodified-since"] === BEFORE)
      return new Response(null, { status: 412 });
    if (received["if-none-match"] ? received["if-none-match"] === '"t"' : received["if-modified-since"] === MODIFIED)
      return new Response(null, { status: 304 });
    const isCoded = compresses && /gzip/.test(received["accept-encoding"]);
    const body = isCoded ? gzipSync(TABLE) : Buffer.from(TABLE);
    const [first, last = body.length] = received.range?.match(/\d+/g).map(Number) ?? [];
    const part = received.range && body.subarray(first, last + 1);
    const own = {
      ...{ "content-type": "text/csv", etag: '"t"', "last-modified": MODIFIED, "accept-ranges": "bytes", ...headers },
      ...(compresses && { vary: "Accept-Encoding" }),
      ...(isCoded && { "content-encoding": "gzip" }),
      ...(part && { "content-range": `bytes ${first}-${first + part.length - 1}/${body.length}` }),
      "content-length": `${(part ?? body).length}`,
    };
    return new Response(part ?? body, { status: part ? 206 : 200, headers: own });
  }
  site.platform.parts.origin = (request) => {
    const response = respond(request);
    statuses.push(response.status);
    return response;
  };
  async function get(requestHeaders, from = "AMS") {
    const sent = { "user-agent": "python-requests/2.32", "cf-connecting-ip": "198.51.100.7", ...requestHeaders };
    const response = await site.until(site.send("/a.csv", { from, headers: sent }));
    const text = await site.until(response.text());
    await site.pass(2_000);
    return { status: response.status, text, headers: Object.fromEntries(response.headers) };
  }
  return { get, statuses };
}

const PUBLIC = { "cache-control": "max-age=600" };
const GZIP = { "accept-encoding": "gzip, deflate" };
const RANGE = { range: "bytes=100-199" };

describe("a range from a client that accepts gzip", () => {
  test("gets plain bytes of what Meridian compresses, which the origin sends once more", async () => {
    const { get, statuses } = await siteWith(PUBLIC);
    for (let turn = 0; turn < 3; turn++) await get(GZIP);
    for (const more of [{}, { "if-match": '"t"' }, { "if-range": '"t"' }])
      expect(await get({ ...GZIP, ...RANGE, ...more })).toMatchObject({ status: 206, text: TABLE.slice(100, 200) });
    expect((await get({ ...GZIP, ...RANGE, "if-match": '"old"' })).status).toBe(412);
    for (const headers of [GZIP, { ...GZIP, ...RANGE, "if-range": '"old"' }])
      expect(await get(headers)).toMatchObject({ status: 200, headers: { "content-encoding": "gzip" } });
    expect(statuses).toEqual([200, 200, 206]);
  });

  test.each(["max-age=600", "max-age=0"])("is fetched once under sameForAll, with %s", async (cacheControl) => {
    const { get, statuses } = await siteWith({ "cache-control": cacheControl }, { route: { sameForAll: true } });
    for (const turn of [1, 2, 3]) {
      expect((await get({ ...GZIP, ...RANGE })).status).toBe(206);
      expect(statuses.length).toBeLessThanOrEqual(turn);
    }
  });

  test("stays a range of a private file under sameForAll", async () => {
    const { get } = await siteWith({ "cache-control": "private" }, { route: { sameForAll: true } });
    expect(await get({ ...GZIP, ...RANGE })).toMatchObject({ status: 206, text: TABLE.slice(100, 200) });
  });

  test("stays a range of the origin's own gzip", async () => {
    const { get } = await siteWith(PUBLIC, { compresses: true });
    for (let turn = 0; turn < 4; turn++)
      expect(await get({ ...GZIP, ...RANGE })).toMatchObject({ status: 206, headers: { "content-encoding": "gzip" } });
  });
});

describe.each(["private", "max-age=600"])("a file with %s", (cacheControl) => {
  test.each([
    [{ "if-none-match": '"t"' }, 304],
    [{ "if-none-match": '"old"', "if-modified-since": MODIFIED }, 200],
    [{ "if-modified-since": BEFORE }, 200],
    [{ "if-match": '"old"', ...RANGE }, 412],
    [{ "if-match": '"t"', ...RANGE }, 206],
    [{ "if-unmodified-since": BEFORE, ...RANGE }, 412],
  ])("responds to %j with %i, from its first request on", async (headers, status) => {
    const { get } = await siteWith({ "cache-control": cacheControl });
    for (const from of ["AMS", "AMS", "IAD", "AMS"]) expect((await get(headers, from)).status).toBe(status);
  });
});

test.each([{ "if-none-match": '"t"' }, { "if-none-match": '"t"', cookie: "notice=1" }])(
  "returning visitors of a public file, with %j, cost two origin requests",
  async (headers) => {
    const { get, statuses } = await siteWith(PUBLIC);
    for (let turn = 0; turn < 6; turn++) expect((await get(headers)).status).toBe(304);
    expect(statuses).toEqual([200, 200]);
  },
);

test("a 304 keeps the response's Set-Cookie", async () => {
  const { get } = await siteWith({ "cache-control": "private", "set-cookie": "id=renewed" });
  expect(await get({ "if-none-match": '"t"' })).toMatchObject({ status: 304, headers: { "set-cookie": "id=renewed" } });
});

describe("If-Modified-Since", () => {
  const DATED = { "if-modified-since": MODIFIED };

  test("gets 304 as soon as a public file is stored", async () => {
    const { get, statuses } = await siteWith(PUBLIC);
    for (const status of [200, 304, 304, 304]) expect((await get(DATED)).status).toBe(status);
    expect(statuses).toEqual([200, 200]);
  });

  test.each([
    ["a new page", 0, {}],
    ["a cached page, with an unknown cookie,", 3, { cookie: "notice=1" }],
  ])("does not keep the returning visitors of %s from hits", async (_, guests, own) => {
    const page = { cacheControl: "s-maxage=600, max-age=0", headers: { "last-modified": MODIFIED } };
    const pageAt = (_, { headers }) => (headers.has("if-modified-since") ? { status: 304, cacheControl: "" } : page);
    const site = await SlowSite.start(script, { pageAt });
    await site.until(site.visits(guests, 1_000));
    const visits = await site.until(site.visits(8, 1_000, () => ({ headers: { ...DATED, ...own } })));
    expect(visits.at(-1)).toMatchObject({ status: 304, cacheStatus: expect.stringContaining(";hit") });
    expect(site.requests.length).toBeLessThanOrEqual(3);
  });

  test("does not confirm one member's private picture for the next member at that browser", async () => {
    function pageAt(_, request) {
      const body = request.headers.get("cookie") ?? "";
      const headers = { "content-type": "image/png", "last-modified": body.endsWith("ann") ? MODIFIED : BEFORE };
      return { cacheControl: "private, no-cache", body, headers };
    }
    const site = await SlowSite.start(script, { pageAt });
    const picture = (own) => site.until(site.visit("/me", { headers: { ...subresourceHeaders("image"), ...own } }));
    await picture({ cookie: "PHPSESSID=ann" });
    await site.pass(60_000);
    expect(await picture({ cookie: "PHPSESSID=bob", ...DATED })).toMatchObject({ status: 200, text: "PHPSESSID=bob" });
  });
});

test("curl keeps no script out of the cache that varies by User-Agent, and has another ETag in gzip", async () => {
  function pageAt(_, request) {
    const headers = { "content-type": "text/javascript", vary: "Accept-Encoding,User-Agent", etag: '"t"' };
    if (!/gzip/.test(request.headers.get("accept-encoding"))) return { headers, body: TABLE };
    return { headers: { ...headers, etag: '"t-gzip"', "content-encoding": "gzip" }, body: gzipSync(TABLE) };
  }
  const site = await SlowSite.start(script, { pageAt });
  async function costOf(count, headers) {
    for (let turn = 0; turn < count; turn++) {
      await site.until(site.send("/a.js", { headers }).then((got) => got.text()));
      await site.pass(3_000);
    }
    return site.requests.splice(0).length;
  }
  await costOf(2, { "user-agent": "curl/8.14.1", accept: "*/*" });
  expect(await costOf(8, subresourceHeaders("script"))).toBeLessThanOrEqual(3);
});
