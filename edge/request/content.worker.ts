// Whether a request has content (RFC 9112 section 6.3, RFC 9110 section 8.6). The platform provides a body even if the
// client sent none, or an empty one, and would forward it with chunked encoding, which some origins refuse. So a body
// of unknown length is read up to its first byte or its end, and at most one chunk is held. Content for a cache key is
// read whole.

import { LIMITS } from "../../config/limits.ts";
import { after } from "../../config/runtime/time/timers.worker.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { readUploadAhead } from "../../origin/body/upload.worker.ts";

/**
 * How long the edge waits to learn whether an upload of unknown length is empty. An empty upload ends at once. The wait
 * is short because some clients send nothing until they get a response.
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

/**
 * The result of reading a request's body: all its bytes, or the reason for giving up and a stream that still has the
 * complete body.
 */
export type ReadContent =
  | { readonly kind: "whole"; readonly bytes: Uint8Array }
  | { readonly kind: "content-too-large" | "content-too-slow" | "contents-full"; readonly body: ReadableStream };

/**
 * Reads a request's whole body, if it has at most `max` bytes and arrives within `timeout`. Buffers at most `max` bytes
 * plus one chunk.
 */
export async function wholeContentOf({ body, headers }: Request, max: number, timeout: Millis): Promise<ReadContent> {
  const length = headers.get("content-length");
  if (body === null || length === "0") return { kind: "whole", bytes: new Uint8Array() };
  if (Number(length) > max) return { kind: "content-too-large", body };
  const ahead = await readUploadAhead(body.getReader(), Number(length ?? max), { waitFor: timeout, after });
  if (ahead.stoppedBy === "end") return { kind: "whole", bytes: ahead.bytes };
  return { kind: ahead.stoppedBy === "size" ? "content-too-large" : "content-too-slow", body: ahead.rejoined() };
}

/**
 * How long the edge waits to learn whether a GET has a body: the request's whole time budget. A GET with a body is
 * refused, because it cannot be forwarded.
 */
export const GET_TIMEOUT: Millis = millis(LIMITS.requestBudgetMillis);
/** How long an upload may take to its first byte before it is forwarded anyway. */
export const UPLOAD_TIMEOUT: Millis = millis(FIRST_BYTE_OF_UPLOAD_MILLIS);
