// Turns a response's body into plain data, so that other requests of a Worker can send it. **Decided: only whole bodies
// are shared at an edge.** The platform may end the request that reads a stream at any time, and the clients of all
// others would get half a body. A slow body is not held back: its readers get it from the shard, which owns the fill.

import type { After } from "../../config/runtime/timers.ts";
import type { Millis } from "../../config/runtime/units.ts";
import type { Body, ByteSource } from "../body/source.ts";

type Stream = Body & { readonly kind: "stream" };

/**
 * The body as bytes, if it ends within `patience` and has at most `most` bytes. Otherwise a stream of the same bytes,
 * which fails where the body failed. Never rejects.
 */
export async function gathered(body: Stream, most: number, patience: Millis, after: After): Promise<Body> {
  const source = body.open();
  const chunks: Uint8Array[] = [];
  const late = Promise.withResolvers<"stopped">();
  const stopTimer = after(patience, () => late.resolve("stopped"));
  let length = 0;
  let reading: Promise<Uint8Array | undefined> | undefined;
  while (length <= most) {
    reading = source.read();
    // A failure is reported to the reader of the stream, who gets this promise.
    const chunk = await Promise.race([reading.catch(() => "stopped" as const), late.promise]);
    if (chunk === undefined && length === (body.length ?? length)) {
      stopTimer();
      return { kind: "bytes", bytes: joined(chunks, length) };
    }
    if (chunk === undefined || chunk === "stopped") break;
    reading = undefined;
    chunks.push(chunk);
    length += chunk.byteLength;
  }
  stopTimer();
  const read: ByteSource["read"] = async () => {
    if (chunks.length > 0) return chunks.shift();
    const next = reading ?? source.read();
    reading = undefined;
    return next;
  };
  return { kind: "stream", length: body.length, open: () => ({ read, cancel: () => source.cancel() }) };
}

function joined(chunks: readonly Uint8Array[], length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let filled = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, filled);
    filled += chunk.byteLength;
  }
  return bytes;
}
