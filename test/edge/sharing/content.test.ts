// The digest of a body's content.

import { randomBytes } from "node:crypto";
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { DIGESTED_FRAMES, digesterWith, ENCODED_BYTES } from "../../../edge/sharing/content.worker.ts";

const PAGE = Buffer.from("<p>tea</p>".repeat(500));

function digest(encoding: string | undefined, bytes: Uint8Array, chunk = 7) {
  let held = 0;
  const digester = digesterWith((more) => {
    held += more;
  })(encoding);
  for (let at = 0; at < bytes.length; at += chunk) digester.write(bytes.subarray(at, at + chunk));
  const result = digester.end();
  expect(held).toBe(0);
  return result;
}

test.each([
  ["identity", (bytes) => bytes],
  ["gzip", gzipSync],
  [" GZIP", gzipSync],
  ["deflate", deflateSync],
  ["br", brotliCompressSync],
  ["zstd", zstdCompressSync],
])("content in %j has the digest of the plain bytes, and other content has another", (encoding, encode) => {
  expect(digest(encoding, encode(PAGE))).toBe(digest(undefined, PAGE, PAGE.length));
  expect(digest(encoding, encode(PAGE.subarray(1)))).not.toBe(digest(undefined, PAGE));
});

test.each([
  [undefined, PAGE],
  ["gzip", gzipSync(PAGE)],
  ["dcb", PAGE],
])(
  "a body in %j has the same digest whether it comes whole, in chunks, or with its last chunk at the end",
  (encoding, bytes) => {
    const begin = () => digesterWith(() => undefined)(encoding);
    const begun = begin();
    begun.write(bytes.subarray(0, 9));
    const chunked = digest(encoding, bytes);
    expect(chunked).toBeDefined();
    expect([begin().end(bytes), begun.end(bytes.subarray(9))]).toEqual([chunked, chunked]);
  },
);

test("a zstd body has a digest only up to the most frames", () => {
  const frames = (count: number) => Buffer.concat(Array(count).fill(zstdCompressSync("a")));
  expect(digest("zstd", frames(DIGESTED_FRAMES))).toBe(digest(undefined, Buffer.alloc(DIGESTED_FRAMES, "a")));
  expect(digest("zstd", frames(DIGESTED_FRAMES + 1))).toBeUndefined();
});

test("equal bytes in an unknown encoding are not taken for plain content", () => {
  expect(digest("dcb", PAGE)).not.toBe(digest(undefined, PAGE));
});

test.each([
  ["is not in its encoding", () => PAGE],
  ["breaks off", () => gzipSync(PAGE).subarray(0, 30)],
  ["decodes to too much", () => gzipSync(Buffer.alloc(EDGE_LIMITS.entryBytes + 1))],
  ["is too long", () => gzipSync(randomBytes(ENCODED_BYTES))],
])("a body that %s has no digest", (_, bytes) => {
  expect(digest("gzip", bytes(), 65_536)).toBeUndefined();
});
