// Whether a request has content (RFC 9112 section 6.3, RFC 9110 section 8.6). The platform provides a body even if the
// client sent none, or an empty one, and would forward it with chunked encoding, which some origins refuse. So a body
// of unknown length is read up to its first byte or its end, and at most one chunk is held. Content for a cache key is
// read whole.

import { LIMITS } from "../../config/limits.ts";
import { after } from "../../config/runtime/node/timers.worker.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** The request's content. `unknown`: neither its first byte nor its end arrived within `patience`. */
export async function contentOf(
  { body, headers }: Request,
  patience: Millis,
): Promise<{ readonly kind: "none" } | { readonly kind: "some" | "unknown"; readonly body: ReadableStream }> {
  const length = headers.get("content-length");
  if (body === null || length === "0") return { kind: "none" };
  if (length !== null) return { kind: "some", body };
  const reader: ReadableStreamDefaultReader<Uint8Array> = body.getReader();
  const first = nextPiece(reader);
  const late = Promise.withResolvers<"late">();
  const cancelTimer = after(patience, () => late.resolve("late"));
  // The body's reader gets the error.
  const known = await Promise.race([first.catch(() => "broken" as const), late.promise]);
  cancelTimer();
  if (known === undefined) return { kind: "none" };
  return { kind: known === "late" ? "unknown" : "some", body: rejoined(reader, [first]) };
}

/** A request's content: all of it, or the body, from which nothing is missing, and why it was not read whole. */
export type ReadContent =
  | { readonly kind: "whole"; readonly bytes: Uint8Array }
  | { readonly kind: "content-too-large" | "content-too-slow" | "contents-full"; readonly body: ReadableStream };

/**
 * Reads the request's content if it has at most `most` bytes and arrives within `patience`. It holds no more than that
 * and one chunk.
 */
export async function wholeContentOf({ body, headers }: Request, most: number, patience: Millis): Promise<ReadContent> {
  const length = headers.get("content-length");
  if (body === null || length === "0") return { kind: "whole", bytes: new Uint8Array() };
  if (Number(length) > most) return { kind: "content-too-large", body };
  const reader: ReadableStreamDefaultReader<Uint8Array> = body.getReader();
  const late = Promise.withResolvers<"late">();
  const cancelTimer = after(patience, () => late.resolve("late"));
  const buffer = new Uint8Array(length === null ? most : Number(length));
  let size = 0;
  try {
    for (;;) {
      const next = nextPiece(reader);
      // The body's reader gets the error.
      const piece = await Promise.race([next.catch(() => "broken" as const), late.promise]);
      const before = buffer.subarray(0, size);
      if (piece === undefined) return { kind: "whole", bytes: length === null ? before.slice() : before };
      if (typeof piece === "string") return { kind: "content-too-slow", body: rejoined(reader, [before, next]) };
      if (size + piece.byteLength > buffer.byteLength)
        return { kind: "content-too-large", body: rejoined(reader, [before, next]) };
      buffer.set(piece, size);
      size += piece.byteLength;
    }
  } finally {
    cancelTimer();
  }
}

/** How long a GET may leave open whether it has content, which cannot be forwarded: as long as a response may take. */
export const GET_PATIENCE: Millis = millis(LIMITS.requestBudgetMillis);
/** How long an upload may take to its first byte before it is forwarded anyway. */
export const UPLOAD_PATIENCE: Millis = millis(EDGE_LIMITS.firstByteOfUploadMillis);

/** The next chunk that has bytes; undefined at the end. */
async function nextPiece(reader: ReadableStreamDefaultReader<Uint8Array>): Promise<Uint8Array | undefined> {
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return undefined;
    if (value.byteLength > 0) return value;
  }
}

/** The body including the chunks that were already read. */
function rejoined(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  read: (Uint8Array | Promise<Uint8Array | undefined>)[],
): ReadableStream<Uint8Array> {
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        let piece: Uint8Array | undefined;
        do piece = await (read.shift() ?? nextPiece(reader));
        while (piece?.byteLength === 0);
        if (piece === undefined) controller.close();
        else controller.enqueue(piece);
      },
      cancel: (reason) => reader.cancel(reason),
    },
    { highWaterMark: 0 },
  );
}
