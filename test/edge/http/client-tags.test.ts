// The tags that clients get, and those that the origin gets back.

import { expect, test } from "vitest";
import { markForPlatform, tagForClient, withOriginTags } from "../../../edge/http/client-tags.ts";
import { fieldsInEncoding, identityFields } from "../../../edge/http/compression.ts";
import { evaluateConditions, notModifiedFields } from "../../../edge/http/validate.ts";
import { fieldsOf } from "./exchange.ts";

const MARKED = 'W/"v1~meridian"';
/** As release 0.17.0 stores it. */
const STORED = fieldsOf({ etag: 'W/"v1"', "content-encoding": "br", "meridian-internal-plain": "plain shared strong" });
const forwarded = (fields: Record<string, string>) => Object.fromEntries(withOriginTags(fieldsOf(fields)));

test.each(['"v1"', 'W/"v1"', '"a, b"', '""', "bare", '"prime-meridian"', '"$1"'])("the origin gets %s back", (etag) => {
  for (const encoding of ["br", undefined] as const) {
    const fields = fieldsInEncoding(identityFields(fieldsOf({ etag })), encoding);
    const tag = tagForClient({ status: 200, fields }, fieldsOf({})) ?? "";
    expect(tag === etag).toBe(encoding === undefined || etag.startsWith("W/"));
    expect(forwarded({ "if-match": tag, "if-none-match": `W/"x",${tag} , "y"`, if: `(<urn:a> [${tag}])` })).toEqual({
      "if-match": etag,
      "if-none-match": `W/"x",${etag} , "y"`,
      if: `(<urn:a> [${etag}])`,
    });
  }
});

test("a response that an earlier release has stored gets the mark", () => {
  expect(tagForClient({ status: 200, fields: STORED }, fieldsOf({}))).toBe(MARKED);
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
  for (const fields of [notModifiedFields(STORED), fieldsOf({ etag: '"v1"' })])
    expect(tagForClient({ status: 304, fields }, fieldsOf({ "if-none-match": `"v0", ${held}` }))).toBe(held);
});

test.each([
  [{ "if-match": MARKED }, "proceed"],
  [{ "if-match": 'W/"v0~meridian"' }, "precondition-failed"],
  [{ "if-match": '"v1"', range: "bytes=5-" }, "proceed"],
  [{ "if-match": '"v0"', range: "bytes=5-" }, "precondition-failed"],
  [{ "if-none-match": MARKED }, "not-modified"],
  [{ "if-none-match": 'W/"v1"' }, "not-modified"],
])("a read of a compressed response with %j: %s", (requestHeaders, expected) => {
  expect(evaluateConditions(withOriginTags(fieldsOf(requestHeaders)), { status: 200, fields: STORED })).toBe(expected);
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
    const fields = fieldsOf({ etag: '"v1"', "content-type": "application/json", ...own });
    markForPlatform(fields, status, fieldsOf({ "accept-encoding": encodings }));
    expect(fields.get("etag")).toBe(tag);
  },
);
