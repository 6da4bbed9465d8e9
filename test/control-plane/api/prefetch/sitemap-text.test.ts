// How a compressed sitemap's body ends: whole, damaged, cut off, or abandoned by its reader.

import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { InvalidSitemap } from "../../../../control-plane/api/prefetch/sitemap.ts";
import { textOf } from "../../../../control-plane/api/prefetch/sitemap-text.worker.ts";

const XML = "<url><loc>https://shop.example/café</loc></url>".repeat(5_000);
const PACKED = gzipSync(XML);
const START = PACKED.subarray(0, 200);

async function* bodyOf(bytes: Uint8Array, then?: () => Promise<void>): AsyncGenerator<Uint8Array> {
  yield bytes;
  await then?.();
}

test("up to two layers of gzip are unpacked", async () => {
  expect(await text(textOf(bodyOf(PACKED)))).toBe(XML);
  expect(await text(textOf(bodyOf(gzipSync(PACKED))))).toBe(XML);
  await expect(text(textOf(bodyOf(gzipSync(gzipSync(PACKED)))))).rejects.toThrow(InvalidSitemap);
});

test("incomplete gzip is an invalid sitemap, but a broken connection keeps its own error", async () => {
  await expect(text(textOf(bodyOf(START)))).rejects.toThrow(InvalidSitemap);
  const lost = new Error("connection lost");
  await expect(text(textOf(bodyOf(START, () => Promise.reject(lost))))).rejects.toBe(lost);
});

test("a reader that stops does not wait for a stalled body, which is closed when it continues", async () => {
  const [stall, closed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      yield PACKED;
      await stall.promise;
      for (;;) yield PACKED;
    } finally {
      closed.resolve();
    }
  }
  let length = 0;
  for await (const piece of textOf(endless())) {
    length += piece.length;
    if (length === XML.length) break;
  }
  stall.resolve();
  await expect(closed.promise).resolves.toBeUndefined();
});
