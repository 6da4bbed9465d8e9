// Which responses get a lifetime that their origin did not give: static files, and nothing that an application renders.

import { describe, expect, test } from "vitest";
import { decodedHeaders, headersInEncoding, identityHeaders } from "../../../edge/http/compression.ts";
import { predatesRequest } from "../../../edge/http/freshness.ts";
import type { Freshness } from "../../../edge/http/stored-response.ts";
import { dateIn, decide, freshnessOf, headersOf, NOW, policyWith, type RouteOptions } from "./exchange.ts";

type Sent = Record<string, string>;

const MODIFIED_AT = NOW - 1_000_000;
const DATED = { "last-modified": dateIn(-1000) };
const HTML = { ...DATED, "content-type": "text/html; charset=utf-8" };
const hex = (number: number): string => number.toString(16);

/** For how many seconds a response is fresh on a route with these lifetimes. */
function freshSeconds(headers: Sent, ttl: object = {}, status = 200): number {
  const decision = decide(headers, { policy: policyWith({ ttl }), status });
  return decision.kind === "store" ? decision.freshness.freshFor / 1000 : 0;
}

/** Without settings, with `fileSeconds`, and with `defaultSeconds`. */
const lifetimesOf = (headers: Sent): number[] =>
  [{}, { fileSeconds: 300 }, { defaultSeconds: 60, fileSeconds: 300 }].map((ttl) => freshSeconds(headers, ttl));

describe("a static file gets a guessed lifetime", () => {
  test.each<[string, Sent]>([
    ["a page from nginx, compressed", { ...HTML, etag: `W/"${hex(MODIFIED_AT / 1000)}-264"` }],
    ["a page from Apache, compressed", { ...HTML, etag: `"264-${hex(MODIFIED_AT * 1000 + 731_004)}-gzip"` }],
    ["a page from express.static", { ...HTML, etag: `W/"264-${hex(MODIFIED_AT + 731)}"` }],
    ["a page from a server that offers ranges", { ...HTML, "accept-ranges": "bytes" }],
    ["JSON from a bucket", { ...DATED, "content-type": "application/json", "x-amz-request-id": "A1" }],
    ["an SVG image", { ...DATED, "content-type": "image/svg+xml" }],
    ["a script with a weak tag", { ...DATED, "content-type": "text/javascript", etag: 'W/"a"' }],
    ["a Word document", { ...DATED, "content-type": "application/vnd.openxmlformats-officedocument.document" }],
  ])("%s", (_, headers) => {
    expect(lifetimesOf(headers)).toEqual([100, 300, 60]);
  });

  test.each<Sent>([{}, { etag: '"a"' }])("without a date only from the route: an image with %j", (headers) => {
    expect(lifetimesOf({ ...headers, "content-type": "image/png" })).toEqual([0, 300, 60]);
  });

  test.each<Sent>([
    { ...HTML, "accept-ranges": "bytes" },
    { "content-type": "text/css", etag: '"a"' },
  ])("in every encoding: %j", (headers) => {
    const encoded = headersInEncoding(identityHeaders(headersOf(headers)), "br");
    for (const stored of [encoded, decodedHeaders(encoded)]) {
      expect(lifetimesOf(Object.fromEntries(stored))).toEqual(lifetimesOf(headers));
    }
  });

  test("but a missing one only for seconds, whatever the route gives to files", () => {
    expect(freshSeconds({ ...HTML, "accept-ranges": "bytes" }, { fileSeconds: 300 }, 404)).toBe(5);
    expect(freshSeconds({ "content-type": "text/plain" }, { fileSeconds: 300 }, 404)).toBe(0);
  });
});

describe("assetSeconds", () => {
  const SCRIPT = { "content-type": "text/javascript", "cache-control": "public, max-age=0" };
  const ON_DISK = { ...SCRIPT, ...DATED, "accept-ranges": "bytes" };
  const HOSTED = { ...SCRIPT, "cache-control": "public, max-age=0, must-revalidate" };
  const DIGEST = { etag: 'W/"ab19e3cc3ec11891bfc08153a5dfdea6"' };

  test.each<Sent>([
    ON_DISK,
    { ...SCRIPT, etag: '"a"' },
    { ...SCRIPT, ...DATED, etag: 'W/"a"' },
    { ...DATED, "content-type": "text/css", etag: '"a"' },
    { "last-modified": dateIn(-3_000), "content-type": "text/css" },
    { ...HOSTED, ...DIGEST },
  ])("applies to a file with %j, in every encoding", (headers) => {
    const encoded = Object.fromEntries(headersInEncoding(identityHeaders(headersOf(headers)), "br"));
    for (const stored of [headers, encoded]) expect(freshSeconds(stored, { assetSeconds: 300 })).toBe(300);
  });

  test.each<[string, Sent, number?]>([
    ["a generated script", SCRIPT],
    ["a script that Express renders", { ...SCRIPT, etag: 'W/"a"' }],
    ["a script that Express renders on Vercel", { ...HOSTED, etag: 'W/"1a-Kq5sNclPz7QV2+lfQIuc6R7oRu0"' }],
    ["a script that Rails renders", { ...SCRIPT, ...DIGEST, "cache-control": "max-age=0, must-revalidate" }],
    ["a captcha without headers", { "content-type": "image/png" }],
    ["a captcha with a strong tag", { "content-type": "image/png", "cache-control": "max-age=0", etag: '"a"' }],
    ["an invoice with only a date", { ...SCRIPT, ...DATED, "content-type": "application/pdf" }],
    ["a download with a date and Expires", { ...DATED, "content-type": "application/pdf", expires: "0" }],
    ["a file that was written for its request", { ...ON_DISK, "last-modified": dateIn(-1) }],
    ["a webcam's picture with only a recent date", { "content-type": "image/jpeg", "last-modified": dateIn(-30) }],
    ["a page", { ...ON_DISK, ...HTML }],
    ["JSON", { ...ON_DISK, "content-type": "application/json" }],
    ["a playlist", { ...ON_DISK, "content-type": "application/vnd.apple.mpegurl" }],
    ["a zero for shared caches", { ...ON_DISK, "cache-control": "s-maxage=0" }],
    ["a file with its own lifetime", { ...ON_DISK, "cache-control": "max-age=7" }],
    ["an error", ON_DISK, 404],
  ])("changes nothing for %s", (_, headers, status = 200) => {
    expect(freshSeconds(headers, { assetSeconds: 300 }, status)).toBe(freshSeconds(headers, {}, status));
  });

  test("is not implied by the settings for files and pages", () => {
    expect(freshSeconds(ON_DISK, { fileSeconds: 300, pageSeconds: 300 })).toBe(0);
  });
});

describe("what an application renders gets a lifetime only from defaultSeconds", () => {
  test.each<[string, Sent]>([
    ["a page of Rails", { ...HTML, etag: 'W/"0f343b0931126a20f133d67c2b018a3b"', "cache-control": "public" }],
    ["a page with a strong tag", { ...HTML, etag: '"7"' }],
    ["a page whose tag has another time", { ...HTML, etag: `"${hex(MODIFIED_AT / 1000 + 1)}-264"` }],
    ["a page whose tag is its time", { ...HTML, etag: `"${hex(MODIFIED_AT / 1000)}"` }],
    ["a page with ranges and without a date", { "content-type": "text/html", "accept-ranges": "bytes" }],
    ["JSON", { ...DATED, "content-type": "Application/JSON" }],
    ["a package's description", { "content-type": "application/vnd.npm.install-v1+json", etag: '"1"' }],
    ["a feed", { ...DATED, "content-type": "application/rss+xml ; charset=utf-8" }],
    ["a Turbo stream", { ...DATED, "content-type": "text/vnd.turbo-stream.html" }],
    ["a route's data", { ...DATED, "content-type": "text/x-script" }],
    ["an avatar from Express", { "content-type": "image/svg+xml", etag: 'W/"2a-Zm9vYmFy"' }],
  ])("%s", (_, headers) => {
    expect(lifetimesOf(headers)).toEqual([0, 0, 60]);
  });
});

describe("a stream may be live", () => {
  const FILE = { "last-modified": dateIn(-72_000), "accept-ranges": "bytes" };
  const HLS = "application/vnd.apple.mpegurl";

  function freshnessAt(path: string, type: string, route: RouteOptions = {}, more: Sent = {}, status = 200): Freshness {
    const options = { policy: policyWith(route), url: `https://h.example${path}`, status };
    return freshnessOf({ ...FILE, "content-type": type, ...more }, options);
  }

  /** Without settings, with `fileSeconds`, and with `defaultSeconds`. */
  const secondsAt = (path: string, type: string): number[] =>
    [{}, { fileSeconds: 300 }, { defaultSeconds: 60 }].map((ttl) => freshnessAt(path, type, { ttl }).freshFor / 1000);

  test.each([
    ["/live", HLS],
    ["/live", "application/x-mpegURL; charset=utf-8"],
    ["/live", "audio/mpegurl"],
    ["/live", "application/dash+xml"],
    ["/live", "application/vnd.ms-sstr+xml"],
    ["/live.m3u8?v=1.2", "application/octet-stream"],
    ["/LIVE.MPD", "text/plain"],
    ["/live.isml/Manifest", "text/xml"],
    ["/init.mp4", "video/mp4"],
  ])("so the playlist %s of type %s gets a second, whatever the route's defaults", (path, type) => {
    expect(secondsAt(path, type)).toEqual([1, 1, 1]);
  });

  test.each([
    ["/7", "video/MP2T"],
    ["/index7.ts", "text/vnd.trolltech.linguist"],
    ["/chunk-stream0-00007.m4s", "application/octet-stream"],
    ["/chunk-stream0-00007.webm", "video/webm"],
  ])("so the segment %s of type %s gets a second, or the route's default", (path, type) => {
    expect(secondsAt(path, type)).toEqual([1, 300, 60]);
  });

  test.each([
    ["/film.mp4", "video/mp4", 7200],
    ["/app.ts", "text/javascript", 300],
    ["/about.m3u8", "text/html", 300],
    ["/cover.jpg?of=live.m3u8", "image/jpeg", 7200],
  ])("but %s of type %s is no part of one", (path, type, guess) => {
    expect(secondsAt(path, type)).toEqual([guess, 300, 60]);
  });

  test("a file that was just written gets that second too, unless an application made it", () => {
    const now = { "last-modified": dateIn(0) };
    expect(freshnessAt("/7.ts", "video/mp2t", {}, now).freshFor).toBe(1000);
    expect(freshnessAt("/7.ts", "video/mp2t", { ttl: { maxSeconds: 0 } }, now).freshFor).toBe(0);
    expect(freshSeconds({ ...now, "content-type": HLS })).toBe(0);
    expect(freshSeconds({ "content-type": HLS })).toBe(0);
  });

  test("a lifetime that is meant for playlists applies", () => {
    const named = { match: { paths: ["*.m3u8"] }, ttl: { defaultSeconds: 60 } };
    expect(freshnessAt("/films/a.m3u8", HLS, named).freshFor).toBe(60_000);
    expect(freshnessAt("/a.m3u8", HLS, { ttl: { edgeSeconds: 60 } }).freshFor).toBe(60_000);
    expect(freshnessAt("/a.m3u8", HLS, {}, { "cache-control": "max-age=60" }).freshFor).toBe(60_000);
  });

  test("the route's window does not serve the earlier broadcast while it is revalidated", () => {
    const route = { ttl: { staleWhileRevalidateSeconds: 600 } };
    expect(freshnessAt("/a.m3u8", HLS, route).staleWhileRevalidateFor).toBe(0);
    expect(freshnessAt("/7.ts", "video/mp2t", route).staleWhileRevalidateFor).toBe(0);
    expect(freshnessAt("/a.png", "image/png", route).staleWhileRevalidateFor).toBe(600_000);
  });
});

test.each<[string, object, Sent, number]>([
  ["prolongs a route's lifetime", { edgeSeconds: 60 }, { age: "500" }, 560],
  ["gives no lifetime where the route sets zero", { edgeSeconds: 0 }, { age: "500" }, 0],
  ["is ignored if it is no number", { edgeSeconds: 60 }, { age: "-500" }, 60],
  ["does not prolong the origin's lifetime", { defaultSeconds: 60 }, { age: "500", "cache-control": "max-age=9" }, 9],
])("another cache's Age %s", (_, ttl, headers, seconds) => {
  expect(freshSeconds({ ...HTML, ...headers }, ttl)).toBe(seconds);
});

test.each<[string, Sent, boolean]>([
  ["a rendered response that was modified two seconds ago", { "last-modified": dateIn(-2) }, true],
  ["a rendered response that was modified a second ago", { "last-modified": dateIn(-1) }, false],
  [
    "a file that nginx has just got",
    { "last-modified": dateIn(0), etag: `"${hex(NOW / 1000)}-a"`, "content-length": "10" },
    true,
  ],
  ["a response without a date of modification", {}, false],
])("%s (%j) predates its request: %s", (_, sent, predates) => {
  const headers = headersOf({ date: dateIn(0), "content-type": "image/png", ...sent });
  expect(predatesRequest({ status: 200, headers, bornAt: NOW })).toBe(predates);
});
