// Chunks of a body in memory. Most of the processor time for a body is spent per chunk, not per byte. So a fast body is
// read in chunks as large as its reader has memory for, and a slow body into buffers that it can fill.

import { KiB } from "../../config/runtime/units.ts";

/** Read buffers adapt to the size of recent chunks, but not below this. */
const MIN_BUFFER_BYTES = 64 * KiB;

/** Copies a small chunk out of a large buffer, which would otherwise stay in memory as long as the chunk. */
const withoutSlack = (chunk: Uint8Array): Uint8Array =>
  chunk.byteLength * 2 < chunk.buffer.byteLength ? chunk.slice() : chunk;

/** Reads what has arrived into a buffer, like the runtime's reader of a byte stream. */
interface BufferReader {
  read(buffer: Uint8Array): Promise<{ readonly done: boolean; readonly value?: Uint8Array | undefined }>;
}

/** Returns the next chunk, of at most `max` bytes, or undefined at the end. */
export type ReadChunk = (max: number) => Promise<Uint8Array | undefined>;

/** The chunks of a body. `length` is its announced length in bytes, or infinity. */
export function chunksOf(reader: BufferReader, length: number): ReadChunk {
  let left = length;
  let expected = Number.POSITIVE_INFINITY;
  return async (max) => {
    // The read that finds the end needs a buffer too, and that buffer must not be empty.
    const size = Math.min(max, expected, left < 0 ? max : Math.max(1, left));
    const { done, value } = await reader.read(new Uint8Array(size));
    if (done || value === undefined) return undefined;
    left -= value.byteLength;
    expected = Math.max(MIN_BUFFER_BYTES, 2 * value.byteLength);
    return withoutSlack(value);
  };
}
