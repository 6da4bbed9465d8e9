// Gets the bytes of a response for a copy. A short body is read whole before it is sent on. A longer one is collected
// while its client reads it, so that its first byte does not wait for its last.

import type { Body, ByteSource } from "../../body/source.ts";
import { EDGE_LIMITS } from "../../limits.ts";

/**
 * The body for the client. `keep` gets its bytes once all have arrived, which never happens if its length is unknown.
 * Undefined if a short body has failed.
 */
export async function copiedBody(body: Body, keep: (bytes: Uint8Array) => void): Promise<Body | undefined> {
  if (body.kind === "bytes") keep(body.bytes);
  if (body.kind !== "stream" || body.length === undefined || body.length > EDGE_LIMITS.copyBytes) return body;
  const { length } = body;
  if (length > EDGE_LIMITS.copyReadBytes) {
    return { kind: "stream", length, open: () => collecting(body.open(), length, keep) };
  }
  let whole: Uint8Array | undefined;
  const source = collecting(body.open(), length, (bytes) => {
    whole = bytes;
  });
  try {
    while ((await source.read()) !== undefined);
  } catch {
    // The region was lost during the transfer. The caller tries again, or asks the next region.
    return undefined;
  }
  if (whole !== undefined) keep(whole);
  return whole && { kind: "bytes", bytes: whole };
}

function collecting(source: ByteSource, length: number, keep: (bytes: Uint8Array) => void): ByteSource {
  const bytes = new Uint8Array(length);
  let filled = 0;
  return {
    async read() {
      const piece = await source.read();
      // Throws for a body that is longer than announced.
      if (piece !== undefined) bytes.set(piece, filled);
      filled += piece?.byteLength ?? 0;
      // A reader that knows the length may not ask for the end.
      const isLast = length === 0 ? piece === undefined : piece !== undefined && piece.byteLength > 0;
      if (isLast && filled === length) keep(bytes);
      return piece;
    },
    cancel: () => source.cancel(),
  };
}
