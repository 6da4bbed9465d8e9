// Digests bodies with the runtime's SHA-256 and `node:zlib`. Plain bytes are hashed as they arrive. Encoded ones are
// buffered until their end, and decoded in one piece. **Decided: no streaming decoder.** Each would hold the origin's
// window, up to 16 MiB, for as long as its body lasts. Encoded pages are small, and this way one decoder exists at a
// time.

import { createHash, type Hash, hash } from "node:crypto";
import { brotliDecompressSync, unzipSync, zstdDecompressSync } from "node:zlib";
import { ZstdFrames } from "../../config/runtime/http/zstd-frames.ts";
import { MiB } from "../../config/runtime/units.ts";
import { concat } from "../body/body-parts.ts";
import { flightMemory, type Hold } from "../body/flight-memory.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { BeginDigest, Digester } from "./content.ts";

/** The longest encoded body that is digested. Its decoded size is limited like that of a cache entry. */
export const ENCODED_BYTES = 2 * MiB;
/** The maximum number of zstd frames in a digested body. Each needs a new decoder, yet may be only eight bytes long. */
export const DIGESTED_FRAMES = 4_096;
/** A skippable frame without data (RFC 8878 section 3.1.2). */
const EMPTY_FRAME = Uint8Array.of(0x50, 0x2a, 0x4d, 0x18, 0, 0, 0, 0);
/** How many base64url characters of a digest are kept: 132 bits. */
const DIGEST_CHARACTERS = 22;

/** Decompresses a body into parts. Throws if the bytes are invalid, or the result is larger than a cache entry. */
type Decoder = (encoded: Uint8Array) => Iterable<Uint8Array>;

const BOUNDED = { maxOutputLength: EDGE_LIMITS.entryBytes } as const;
const unzipped: Decoder = (encoded) => [unzipSync(encoded, BOUNDED)];

const DECODERS: ReadonlyMap<string, Decoder> = new Map<string, Decoder>([
  ["br", (encoded) => [brotliDecompressSync(encoded, BOUNDED)]],
  ["zstd", decodedFrames],
  ["gzip", unzipped],
  ["x-gzip", unzipped],
  ["deflate", unzipped],
]);

/** Returns a function that starts hashing a body. Compressed bytes are buffered, and `hold` is told their size. */
export const digesterWith =
  (hold: Hold): BeginDigest =>
  (given = "") => {
    const encoding = given
      .trim()
      .toLowerCase()
      .replace(/^identity$/, "");
    const decode = DECODERS.get(encoding);
    return decode === undefined ? hashing(encoding) : decoding(decode, hold);
  };

/** Decompresses a body into text; undefined if that fails or the result exceeds a cache entry's size limit. */
export function decodedText(bytes: Uint8Array, encoding = "identity"): string | undefined {
  const name = encoding.trim().toLowerCase();
  const decoder = new TextDecoder();
  try {
    const parts = name === "identity" ? [bytes] : DECODERS.get(name)?.(bytes);
    return parts && Array.from(parts, (part) => decoder.decode(part)).join("");
  } catch {
    return undefined;
  }
}

/** Hashes the bytes as they are. The name of an unknown encoding is appended, so that it matches no other encoding. */
function hashing(encoding: string): Digester {
  // The runtime's incremental hash is a stream, which costs more than hashing a small body in one call.
  let incremental: Hash | undefined;
  return {
    write(chunk) {
      incremental = (incremental ?? createHash("sha256")).update(chunk);
    },
    end(last = new Uint8Array()) {
      const digest = incremental?.update(last).digest("base64url") ?? hash("sha256", last, "base64url");
      return `${digest.slice(0, DIGEST_CHARACTERS)}${encoding.slice(0, 16)}`;
    },
    cancel: () => undefined,
  };
}

function decoding(decode: Decoder, hold: Hold): Digester {
  let bytes: Uint8Array | undefined = new Uint8Array();
  let length = 0;
  let held = 0;
  const keep = (next: Uint8Array | undefined): void => {
    bytes = next;
    hold((next?.byteLength ?? 0) - held);
    held = next?.byteLength ?? 0;
  };
  return {
    write(chunk) {
      if (bytes === undefined) return;
      const end = length + chunk.byteLength;
      if (end > ENCODED_BYTES || (length > 0 && flightMemory.isFull)) return keep(undefined);
      if (end > bytes.byteLength) {
        const larger = new Uint8Array(Math.min(ENCODED_BYTES, Math.max(end, 2 * length)));
        larger.set(bytes);
        keep(larger);
      }
      bytes.set(chunk, length);
      length = end;
    },
    end(last) {
      if (last !== undefined) this.write(last);
      const encoded = bytes?.subarray(0, length);
      keep(undefined);
      return encoded && digestOf(decode, encoded);
    },
    cancel: () => keep(undefined),
  };
}

/** The digest of the decoded bytes; undefined if decoding fails, or the result is too large. */
function digestOf(decode: Decoder, encoded: Uint8Array): string | undefined {
  const digester = hashing("");
  let last: Uint8Array | undefined;
  try {
    for (const part of decode(encoded)) {
      if (last !== undefined) digester.write(last);
      last = part;
    }
  } catch {
    return undefined;
  }
  return digester.end(last);
}

/**
 * Decodes zstd frame by frame. The runtime decodes only the first frame, so pages that differ after it would count as
 * equal.
 */
function* decodedFrames(encoded: Uint8Array): Generator<Uint8Array> {
  const frames = new ZstdFrames();
  let count = 0;
  let room: number = EDGE_LIMITS.entryBytes;
  for (const frame of frames.cut(encoded)) {
    // An empty frame is appended: if the content fills workerd's buffer exactly, the decoder requires another frame.
    const part = zstdDecompressSync(concat(frame, EMPTY_FRAME), { maxOutputLength: room + 1 });
    count += 1;
    room -= part.length;
    if (room < 0 || count > DIGESTED_FRAMES) throw new Error("body is too long to be digested");
    yield part;
  }
  if (!frames.isWhole) throw new Error("body ended within a zstd frame");
}
