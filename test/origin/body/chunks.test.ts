// The buffers into which a body is read.

import { expect, test } from "vitest";
import { KiB } from "../../../config/runtime/units.ts";
import { chunksOf } from "../../../origin/body/chunks.ts";

/** The sizes of the buffers for a body whose bytes arrive in these pieces, and of the memory that its chunks keep. */
async function read(pieces: readonly number[], length: number, max: number) {
  const buffers: number[] = [];
  const retained: number[] = [];
  const reader = {
    async read(buffer: Uint8Array) {
      const piece = pieces[buffers.push(buffer.byteLength) - 1];
      return piece === undefined ? { done: true } : { done: false, value: buffer.subarray(0, piece) };
    },
  };
  const next = chunksOf(reader, length);
  for (let chunk = await next(max); chunk !== undefined; chunk = await next(max))
    retained.push(chunk.buffer.byteLength);
  return { buffers, retained };
}

test("buffers shrink while a body is slow, and grow again up to what its reader allows", async () => {
  const { buffers, retained } = await read([100, 64 * KiB, 128 * KiB, 256 * KiB], Number.POSITIVE_INFINITY, 256 * KiB);
  expect(buffers).toEqual([256, 64, 128, 256, 256].map((size) => size * KiB));
  expect(retained).toEqual([100, 64 * KiB, 128 * KiB, 256 * KiB]);
});

test("no buffer is larger than the rest of a body, and none is empty", async () => {
  expect((await read([600, 400], 1_000, 4 * KiB)).buffers).toEqual([1_000, 400, 1]);
});

test("a body that is longer than announced is not read byte by byte", async () => {
  expect((await read([10, 1, 50], 10, 4 * KiB)).buffers).toEqual([10, 1, 4 * KiB, 4 * KiB]);
});
