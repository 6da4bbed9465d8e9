// The ends of zstd frames, with every kind of header and block.

import { constants, zstdCompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { ZstdFrames } from "../../../../config/runtime/http/zstd-frames.ts";
import { SKIPPABLE_FRAME } from "../../../fixtures/zstd-frames.node.ts";

const OPTIONS = [{}, { [constants.ZSTD_c_checksumFlag]: 1 }, { [constants.ZSTD_c_contentSizeFlag]: 0 }];
const FRAMES = [
  SKIPPABLE_FRAME,
  ...OPTIONS.flatMap((params) =>
    [0, 3, 300, 400_000].map((length) => zstdCompressSync(Buffer.alloc(length), { params })),
  ),
  // A window, a dictionary's id of four bytes, a content size of eight, and one raw block.
  Buffer.from("28b52ffd c3 00 01000000 0100000000000000 090000 61".replaceAll(" ", ""), "hex"),
  Buffer.from("502a4d1800000000", "hex"),
];
const BODY = Buffer.concat(FRAMES);

test.each([1, 2, 7, BODY.length])("a body in chunks of %i bytes is whole exactly after each frame", (length) => {
  const frames = new ZstdFrames();
  const [found, pieces]: [Buffer[], Uint8Array[]] = [[], []];
  expect(frames.isWhole).toBe(false);
  for (let at = 0; at < BODY.length; at += length) {
    for (const piece of frames.cut(BODY.subarray(at, at + length))) {
      pieces.push(piece);
      if (frames.isWhole) found.push(Buffer.concat(pieces.splice(0)));
    }
  }
  expect(found).toEqual(FRAMES);
});

test("other bytes after a frame are refused", () => {
  expect(() => [...new ZstdFrames().cut(Buffer.concat([BODY, Buffer.from("more")]))]).toThrow("no zstd frame");
});
