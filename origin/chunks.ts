// Chunks of a body in memory.

/** Copies a small chunk out of a large buffer, which would otherwise stay in memory as long as the chunk. */
export const withoutSlack = (chunk: Uint8Array): Uint8Array =>
  chunk.byteLength * 2 < chunk.buffer.byteLength ? chunk.slice() : chunk;
