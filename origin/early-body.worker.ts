// Reads a short body that arrives together with its header, as most do. Then it is a value: no stream has to be
// watched, paced, shared and passed on, which costs several times as much as the request itself. A body that takes
// longer remains a stream from its first byte, so its header need not wait for it.

import type { After } from "../config/runtime/time/timers.ts";
import { KiB, millis } from "../config/runtime/units.ts";
import { type ReadAhead, readAhead } from "./read-ahead.ts";

/**
 * A body up to this length is read at once if it arrives within this time after its header. It would otherwise cost
 * more to pass on than to store.
 */
const EARLY_BODY_BYTES = 64 * KiB;
const EARLY_BODY_MILLIS = 25;

/** The part of the platform's reader that is used for bodies. */
export interface BytesReader {
  read(room: Uint8Array): Promise<ReadableStreamReadResult<Uint8Array>>;
  cancel(reason?: unknown): Promise<void>;
}

/** All bytes, or a reader that begins with the first one. */
export type EarlyBody = Uint8Array | BytesReader;

/** Whether a body of this announced length is worth the wait. */
export const isShort = (length: number | undefined): length is number =>
  length !== undefined && length > 0 && length <= EARLY_BODY_BYTES;

/**
 * Waits for at most `EARLY_BODY_MILLIS`. Never rejects: the reader gets an error, and the end of a body
 * that is too short.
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
 * What was read, then the rest. Requests attach to a body in the task in which its header arrives, so an end or an
 * error that is known already comes one task later.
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
