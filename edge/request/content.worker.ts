// Whether a request has content (RFC 9112 section 6.3, RFC 9110 section 8.6). The platform provides a body even if the
// client sent none, or an empty one, and would forward it with chunked encoding, which some origins refuse. So a body
// of unknown length is read up to its first byte or its end, and at most one chunk is held. Content for a cache key is
// read whole.

import { LIMITS } from "../../config/limits.ts";
import { after } from "../../config/runtime/time/timers.worker.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { readUploadAhead } from "../../origin/upload.worker.ts";

/**
 * How long an upload of unknown length may take to its first byte or its end, which shows whether it has content. An
 * empty upload ends together with its headers, and a client that waits for a response before it sends must not be
 * delayed for long.
 */
const FIRST_BYTE_OF_UPLOAD_MILLIS = 100;

/** The request's content. `unknown`: neither its first byte nor its end arrived within `timeout`. */
export async function contentOf(
  { body, headers }: Request,
  timeout: Millis,
): Promise<{ readonly kind: "none" } | { readonly kind: "some" | "unknown"; readonly body: ReadableStream }> {
  const length = headers.get("content-length");
  if (body === null || length === "0") return { kind: "none" };
  if (length !== null) return { kind: "some", body };
  const { stoppedBy, rejoined } = await readUploadAhead(body.getReader(), 0, { waitFor: timeout, after });
  return stoppedBy === "end" ? { kind: "none" } : { kind: stoppedBy === "time" ? "unknown" : "some", body: rejoined() };
}

/** A request's content: all of it, or the body, from which nothing is missing, and why it was not read whole. */
export type ReadContent =
  | { readonly kind: "whole"; readonly bytes: Uint8Array }
  | { readonly kind: "content-too-large" | "content-too-slow" | "contents-full"; readonly body: ReadableStream };

/**
 * Reads the request's content if it has at most `max` bytes and arrives within `timeout`. It holds no more than that
 * and one chunk.
 */
export async function wholeContentOf({ body, headers }: Request, max: number, timeout: Millis): Promise<ReadContent> {
  const length = headers.get("content-length");
  if (body === null || length === "0") return { kind: "whole", bytes: new Uint8Array() };
  if (Number(length) > max) return { kind: "content-too-large", body };
  const ahead = await readUploadAhead(body.getReader(), Number(length ?? max), { waitFor: timeout, after });
  if (ahead.stoppedBy === "end") return { kind: "whole", bytes: ahead.bytes };
  return { kind: ahead.stoppedBy === "size" ? "content-too-large" : "content-too-slow", body: ahead.rejoined() };
}

/** How long a GET may leave open whether it has content, which cannot be forwarded: as long as a response may take. */
export const GET_TIMEOUT: Millis = millis(LIMITS.requestBudgetMillis);
/** How long an upload may take to its first byte before it is forwarded anyway. */
export const UPLOAD_TIMEOUT: Millis = millis(FIRST_BYTE_OF_UPLOAD_MILLIS);
