// Buffers a short upload while it is sent, so that another origin can get it if the first one refuses the connection.
// The runtime reads a body before it knows of the refusal. Nothing is delayed: bytes are forwarded as they arrive.
// Whether an upload may be sent again is decided in failover.ts.

import { LIMITS } from "../../config/limits.ts";

/**
 * Returns a function that opens the upload from its beginning, any number of times. Returns undefined unless
 * `contentLength` announces at most `LIMITS.uploadHeadBytes`; `source` is untouched then. A read rejects if the upload
 * breaks or exceeds that length.
 */
export function resendable(
  source: ReadableStream<Uint8Array>,
  contentLength: string | undefined,
): (() => ReadableStream<Uint8Array>) | undefined {
  if (!/^[0-9]+$/.test(contentLength ?? "") || Number(contentLength) > LIMITS.uploadHeadBytes) return undefined;
  const reader = source.getReader();
  let buffer = new Uint8Array(0);
  let size = 0;
  let hasEnded = false;
  // An attempt that has failed may still wait for the client, so all attempts share one read.
  let reading: Promise<void> | undefined;
  const read = async (): Promise<void> => {
    const { done, value = new Uint8Array(0) } = await reader.read();
    // Memory is taken for bytes that have arrived, not for those that a client announces.
    if (size + value.byteLength > buffer.byteLength) {
      const larger = new Uint8Array(Math.min(Number(contentLength), 2 * (size + value.byteLength)));
      larger.set(buffer);
      buffer = larger;
    }
    buffer.set(value, size);
    size += value.byteLength;
    hasEnded = done;
    reading = undefined;
  };
  return () => {
    let sent = 0;
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
      while (sent === size && !hasEnded) {
        reading ??= read();
        await reading;
      }
      if (sent === size) return controller.close();
      controller.enqueue(buffer.slice(sent, size));
      sent = size;
    };
    return new ReadableStream({ pull }, { highWaterMark: 0 });
  };
}
