// Content encodings in the simulation. An encoding replaces the first byte of a body, which is always `{`, by a letter of its
// own. So a body shows which encoding it has, and one that was encoded twice or decoded wrongly shows that, too.

import { sourceOf } from "../../edge/body/body-parts.ts";
import { type Body, type ByteSource, unsized } from "../../edge/body/source.ts";
import type { Encoding } from "../../edge/http/accept-encoding.ts";
import type { SiblingPorts } from "../../edge/shard/encoding/siblings.ts";

/** What clients send as `Accept-Encoding`: a browser, an older one, curl with `--compressed`, and a plain program. */
export const ACCEPTED = ["gzip, deflate, br, zstd", "gzip, deflate", "zstd", "identity"] as const;
export type Accepted = (typeof ACCEPTED)[number];

const FIRST_BYTES = { identity: "{", br: "b", gzip: "g", zstd: "z", garbled: "?" } as const;
type Form = keyof typeof FIRST_BYTES;

const byteOf = (form: Form): number => FIRST_BYTES[form].charCodeAt(0);

/** The encoding of a body that begins with these bytes. */
export const encodingOf = (bytes: Uint8Array): Form =>
  (Object.keys(FIRST_BYTES) as Form[]).find((form) => byteOf(form) === bytes[0]) ?? "garbled";

function recoded(source: ByteSource, from: Form, to: Form): ByteSource {
  let isFirst = true;
  return {
    read: async () => {
      const chunk = await source.read();
      if (!isFirst || chunk === undefined) return chunk;
      isFirst = false;
      // Other readers may have the same chunk.
      const own = chunk.slice();
      own[0] = byteOf(encodingOf(chunk) === from ? to : "garbled");
      return own;
    },
    cancel: () => source.cancel(),
  };
}

type Coders = Pick<SiblingPorts, "encode" | "decode">;

export const CODERS: Coders = {
  encode: (plain: Body, encoding: Encoding) => unsized(recoded(sourceOf(plain), "identity", encoding)),
  decode: (encoded: ByteSource, encoding: Encoding) => recoded(encoded, encoding, "identity"),
};

/** As when all coders of an isolate are active. */
export const BUSY_CODERS: Coders = { encode: () => undefined, decode: () => undefined };
