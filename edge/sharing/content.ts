// The digest of a body's content, which is the same in every content encoding (RFC 9110 section 8.4). A body that streams
// is digested on its way, so that no response waits for it. A body that cannot be digested has unknown content.

import type { ByteSource } from "../body/source.ts";
import type { HeadersList } from "../http/headers-list.ts";

/** Computes the digest of one body, chunk by chunk. Never throws. */
export interface Digester {
  write(chunk: Uint8Array): void;
  /** Writes the chunk `last`, and returns the digest; undefined if the body is too large or cannot be decoded. */
  end(last?: Uint8Array): string | undefined;
  /** Abandons the digest, and frees the buffered bytes. */
  cancel(): void;
}

/** Creates a digester for a body with this Content-Encoding. */
export type BeginDigest = (encoding: string | undefined) => Digester;

/** Digests by body, so that a response which is revalidated again and again is hashed only once. */
const digests = new WeakMap<Uint8Array, string | undefined>();

export function digestOf(begin: BeginDigest, headers: HeadersList, bytes: Uint8Array): string | undefined {
  return digests.getOrInsertComputed(bytes, () => begin(headers.get("content-encoding")).end(bytes));
}

/** Wraps a source so that its chunks are also written to a digester. */
export const digesting = (source: ByteSource, digester: Digester): ByteSource => ({
  async read(max) {
    const chunk = await source.read(max);
    if (chunk !== undefined) digester.write(chunk);
    return chunk;
  },
  cancel: () => source.cancel(),
});
