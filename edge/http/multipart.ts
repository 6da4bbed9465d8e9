// Several parts of one representation in one body (RFC 9110 section 14.6). It creates the delimiters between the parts
// and computes the total length; it never reads the parts themselves. The boundary must not occur in them, so the
// caller passes one that cannot be guessed.

import type { ByteRange } from "./range.ts";

export interface Multipart {
  readonly contentType: string;
  /** The delimiter and headers before each part, in order. */
  readonly heads: readonly Uint8Array[];
  /** The closing delimiter. */
  readonly tail: Uint8Array;
  /** Length of heads, parts and tail together, in bytes. */
  readonly length: number;
}

/**
 * Builds the framing of a `multipart/byteranges` body. `total` and `contentType` are the whole representation's length
 * and type.
 */
export function multipartOf(
  parts: readonly ByteRange[],
  total: number,
  contentType: string | undefined,
  boundary: string,
): Multipart {
  const encoder = new TextEncoder();
  const type = contentType === undefined ? "" : `Content-Type: ${contentType}\r\n`;
  // The line break before the first boundary is optional, but zsync needs it.
  const heads = parts.map(({ first, last }) =>
    encoder.encode(`\r\n--${boundary}\r\n${type}Content-Range: bytes ${first}-${last}/${total}\r\n\r\n`),
  );
  const tail = encoder.encode(`\r\n--${boundary}--\r\n`);
  const inParts = parts.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const around = heads.reduce((sum, head) => sum + head.byteLength, tail.byteLength);
  return { contentType: `multipart/byteranges; boundary=${boundary}`, heads, tail, length: inParts + around };
}
