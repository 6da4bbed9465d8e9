// The tags that clients get, and those that the origin gets back.

import { expect, test } from "vitest";
import { markForPlatform, tagForClient, withOriginTags } from "../../../edge/http/client-tags.ts";
import { headersInEncoding, identityHeaders } from "../../../edge/http/compression.ts";
import { evaluateConditions, notModifiedHeaders } from "../../../edge/http/validate.ts";
import { headersOf } from "./exchange.ts";

const MARKED = 'W/"v1~meridian"';
/** As release 0.17.0 stores it. */
const STORED = headersOf({
  etag: 'W/"v1"',
  "content-encoding": "br",
  "meridian-internal-plain": "plain shared strong",
});
const forwarded = (headers: Record<string, string>) => Object.fromEntries(withOriginTags(headersOf(headers)));

test.each(['"v1"', 'W/"v1"', '"a, b"', '""', "bare", '"prime-meridian"', '"$1"'])("the origin gets %s back", (etag) => {
  for (const encoding of ["br", undefined] as const) {
    const headers = headersInEncoding(identityHeaders(headersOf({ etag })), encoding);
    const tag = tagForClient({ status: 200, headers }, headersOf({})) ?? "";
    expect(tag === etag).toBe(encoding === undefined || etag.startsWith("W/"));
    expect(forwarded({ "if-match": tag, "if-none-match": `W/"x",${tag} , "y"`, if: `(<urn:a> [${tag}])` })).toEqual({
      "if-match": etag,
      "if-none-match": `W/"x",${etag} , "y"`,
      if: `(<urn:a> [${etag}])`,
    });
  }
});

test("a response that an earlier release has stored gets the mark", () => {
  expect(tagForClient({ status: 200, headers: STORED }, headersOf({}))).toBe(MARKED);
});

test("a client may remove the W/", () => {
  expect(forwarded({ "if-match": '"v1~meridian"' })).toEqual({ "if-match": '"v1"' });
});

test("a compressed download is never resumed with the origin's bytes", () => {
  const range = "bytes=5-";
  expect(forwarded({ range, "if-range": MARKED })).toEqual({});
  expect(forwarded({ range, "if-match": MARKED })).toEqual({ "if-match": '"v1"' });
  expect(forwarded({ range, "if-range": '"v1"' })).toEqual({ range, "if-range": '"v1"' });
});

test.each([MARKED, '"v1"'])("a 304 names the client's copy %s, from the cache and from the origin", (held) => {
  for (const headers of [notModifiedHeaders(STORED), headersOf({ etag: '"v1"' })])
    expect(tagForClient({ status: 304, headers }, headersOf({ "if-none-match": `"v0", ${held}` }))).toBe(held);
});

test.each([
  [{ "if-match": MARKED }, "proceed"],
  [{ "if-match": 'W/"v0~meridian"' }, "precondition-failed"],
  [{ "if-match": '"v1"', range: "bytes=5-" }, "proceed"],
  [{ "if-match": '"v0"', range: "bytes=5-" }, "precondition-failed"],
  [{ "if-none-match": MARKED }, "not-modified"],
  [{ "if-none-match": 'W/"v1"' }, "not-modified"],
])("a read of a compressed response with %j: %s", (requestHeaders, expected) => {
  expect(evaluateConditions(withOriginTags(headersOf(requestHeaders)), { status: 200, headers: STORED })).toBe(
    expected,
  );
});

const STRONG = '"v1~meridian"';

test.each<[Record<string, string>, number, string, string]>([
  [{}, 200, "br", STRONG],
  [{ vary: "*", "content-length": "48" }, 200, "gzip", STRONG],
  [{ "content-encoding": "gzip" }, 200, "gzip, br", STRONG],
  [{ etag: STRONG }, 200, "br", STRONG],
  [{ etag: 'W/"v1"' }, 200, "br", 'W/"v1"'],
  [{ "content-length": "47" }, 200, "gzip", '"v1"'],
  [{ "content-type": "image/png" }, 200, "br", '"v1"'],
  [{ "cache-control": "no-transform" }, 200, "br", '"v1"'],
  [{}, 206, "br", '"v1"'],
  [{}, 200, "identity", '"v1"'],
])(
  "JSON with %j and status %i, for a client that accepts %s, reaches the platform as %s",
  (own, status, encodings, tag) => {
    const headers = headersOf({ etag: '"v1"', "content-type": "application/json", ...own });
    markForPlatform(headers, status, headersOf({ "accept-encoding": encodings }));
    expect(headers.get("etag")).toBe(tag);
  },
);
