// Digests bodies with the runtime's SHA-256 and `node:zlib`. Plain bytes are hashed as they arrive. Encoded ones are kept
// until their end, and decoded in one piece. **Decided: no streaming decoder.** Each would hold the origin's window, up
// to 16 MiB, for as long as its body lasts. Encoded pages are small, and this way one decoder exists at a time.

import { createHash, type Hash, hash } from "node:crypto";
import { brotliDecompressSync, unzipSync, zstdDecompressSync } from "node:zlib";
import { MiB } from "../../config/runtime/units.ts";
import { flightMemory, type Hold } from "../body/flight-memory.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { BeginDigest, Digester } from "./content.ts";

/** The longest encoded body that is digested. Decoded, it may have the length of an entry. */
export const ENCODED_BYTES = 2 * MiB;
/** Of the digest in base64url: 132 bits. */
const DIGEST_CHARACTERS = 22;

type Decoder = (encoded: Uint8Array, options: { readonly maxOutputLength: number }) => Uint8Array;

const DECODERS: ReadonlyMap<string, Decoder> = new Map([
  ["br", brotliDecompressSync],
  ["zstd", zstdDecompressSync],
  ["gzip", unzipSync],
  ["x-gzip", unzipSync],
  ["deflate", unzipSync],
]);

/** `hold` counts the encoded bytes that wait. */
export const digesterWith =
  (hold: Hold): BeginDigest =>
  (given = "") => {
    const coding = given
      .trim()
      .toLowerCase()
      .replace(/^identity$/, "");
    const decode = DECODERS.get(coding);
    return decode === undefined ? hashing(coding) : decoding(decode, hold);
  };

/** In a coding without a decoder, only equal bytes are known to be equal content. */
function hashing(coding: string): Digester {
  // The runtime's incremental hash is a stream, which costs more than hashing a small body in one call.
  let incremental: Hash | undefined;
  return {
    write(chunk) {
      incremental = (incremental ?? createHash("sha256")).update(chunk);
    },
    end(last = new Uint8Array()) {
      const digest = incremental?.update(last).digest("base64url") ?? hash("sha256", last, "base64url");
      return `${digest.slice(0, DIGEST_CHARACTERS)}${coding.slice(0, 16)}`;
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
      const plain = encoded && decoded(decode, encoded);
      return plain && hashing("").end(plain);
    },
    cancel: () => keep(undefined),
  };
}

/** Undefined if the bytes are not in this coding, or decode to too many. */
function decoded(decode: Decoder, encoded: Uint8Array): Uint8Array | undefined {
  try {
    return decode(encoded, { maxOutputLength: EDGE_LIMITS.entryBytes });
  } catch {
    return undefined;
  }
}
