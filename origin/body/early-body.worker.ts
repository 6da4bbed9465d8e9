// Reads a short body that arrives together with its response headers, as most do. The body is then a plain value: no
// stream has to be watched, rate-controlled, shared and forwarded, which costs several times as much as the request
// itself. A body that takes longer remains a stream from its first byte, so the headers need not wait for it.

import type { After } from "../../config/runtime/time/timers.ts";
import { KiB, millis } from "../../config/runtime/units.ts";
import { type ReadAhead, readAhead } from "./read-ahead.ts";

/**
 * The largest body that is read whole instead of streamed, if it arrives within `EARLY_BODY_MILLIS`. Streaming costs
 * much more CPU.
 */
const EARLY_BODY_BYTES = 64 * KiB;
const EARLY_BODY_MILLIS = 25;

/** The part of the platform's reader that is used for bodies. */
export interface BytesReader {
  read(room: Uint8Array): Promise<ReadableStreamReadResult<Uint8Array>>;
  cancel(reason?: unknown): Promise<void>;
}

/** All bytes of a body, or a reader that begins with its first byte. */
export type EarlyBody = Uint8Array | BytesReader;

/** Whether a body of this announced length is short enough to be worth waiting for. */
export const isShort = (length: number | undefined): length is number =>
  length !== undefined && length > 0 && length <= EARLY_BODY_BYTES;

/**
 * Reads a short body, and waits for at most `EARLY_BODY_MILLIS`. Never rejects: if the body fails or ends too early,
 * the returned reader reports that.
 */
export async function readEarly(source: ReadableStream<Uint8Array>, length: number, after: After): Promise<EarlyBody> {
  const reader = source.getReader({ mode: "byob" });
  const read = async (size: number): Promise<Uint8Array | undefined> => {
    const { done, value } = await reader.read(new Uint8Array(length - size));
    return done ? undefined : value;
  };
  // The last byte completes the body, so its end is not awaited.
  const ahead = await readAhead(read, length - 1, { waitFor: millis(EARLY_BODY_MILLIS), after });
  return ahead.stoppedBy === "size" ? ahead.bytes : resumed(ahead.taken, reader, after);
}

/**
 * A reader that returns the chunks already read, and then the rest of the body. An early end or error is delayed by one
 * task, so that waiting requests can attach to the body first.
 */
const resumed = (reads: ReadAhead["taken"], reader: BytesReader, after: After): BytesReader => ({
  async read(room) {
    const next = reads.shift();
    if (next === undefined) return reader.read(room);
    if (reads.length === 0) await new Promise<void>((resolve) => after(millis(0), resolve));
    const value = await next;
    return value === undefined ? { done: true, value } : { done: false, value };
  },
  cancel: (reason) => reader.cancel(reason),
});
