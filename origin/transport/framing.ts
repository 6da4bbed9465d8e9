// Normalizes a response's length: a transfer coding overrides `Content-Length`, and equal repeated lengths count as one
// (RFC 9112 section 6.3). A repeated, malformed or inapplicable length could otherwise be read differently by the next
// tier. Control characters in the response's headers become spaces. This file reads no body: the platform has found the
// body's end by the same rules.

import { withoutControls } from "../../config/runtime/http/header-value.ts";
import type { OriginError } from "../failure.ts";

type HeaderLines = readonly (readonly [name: string, value: string])[];

/** `length`: the announced length of the body in bytes; undefined if there is none. */
export type Framing =
  | { readonly kind: "framed"; readonly headers: HeaderLines; readonly length: number | undefined }
  | { readonly kind: "error"; readonly error: OriginError };

/** Transfer codings that the platform does not decode (RFC 9112 section 7.2), so the bytes are not the content. */
const CODED = new Set(["gzip", "x-gzip", "deflate", "compress", "x-compress"]);

/** Statuses without a body, for which a length has no meaning (RFC 9110 sections 8.6, 15.3.5, 15.3.6). */
const BODILESS = new Set([204, 205]);

/** Returns a response's headers with at most one, correct `Content-Length`; or why the response is unusable. */
export function framingOf(status: number, headers: HeaderLines): Framing {
  const rest: (readonly [string, string])[] = [];
  const encodings: string[] = [];
  const lengths: string[] = [];
  for (const [name, value] of headers) {
    const lowerCase = name.toLowerCase();
    if (lowerCase === "transfer-encoding") encodings.push(...membersOf(value.toLowerCase()));
    if (lowerCase === "content-length") lengths.push(...membersOf(value));
    else rest.push([name, withoutControls(value)]);
  }
  // No encoding was requested with TE. An unknown word encodes nothing; the body then ends with its connection.
  if (encodings.some((encoding) => CODED.has(encoding)))
    return { kind: "error", error: "http_response_transfer_coding" };
  if (encodings.length > 0 || BODILESS.has(status)) return { kind: "framed", headers: rest, length: undefined };
  const [first] = lengths;
  if (first === undefined) return { kind: "framed", headers: rest, length: undefined };
  const length = /^\d+$/.test(first) ? Number(first) : Number.NaN;
  if (!Number.isSafeInteger(length) || lengths.some((other) => other !== first)) {
    return { kind: "error", error: "http_protocol_error" };
  }
  return { kind: "framed", headers: [...rest, ["content-length", `${length}`]], length };
}

const membersOf = (list: string): string[] => list.split(",").map((member) => member.trim());
