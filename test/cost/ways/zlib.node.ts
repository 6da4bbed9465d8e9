// `node:zlib` for stories on virtual time. Node's streaming coders work in other threads while virtual time passes, so a
// busy machine would make a streamed page time out. These coders work in this thread, once their input has ended.

import { Transform } from "node:stream";
import zlib from "node:zlib";

const streaming =
  (code: (input: Buffer, options?: object) => Buffer) =>
  (options?: object): Transform => {
    const chunks: Uint8Array[] = [];
    const coder = new Transform({
      transform(chunk: Uint8Array, _encoding, done) {
        chunks.push(chunk);
        done();
      },
      flush(done) {
        try {
          done(null, code(Buffer.concat(chunks), options));
        } catch (error) {
          done(error as Error);
        }
      },
    });
    return Object.assign(coder, { flush: (_kind: number, done: () => void) => done() });
  };

export const ZLIB_IN_THIS_THREAD: object = {
  ...zlib,
  createBrotliCompress: streaming(zlib.brotliCompressSync),
  createBrotliDecompress: streaming(zlib.brotliDecompressSync),
  createGzip: streaming(zlib.gzipSync),
  createGunzip: streaming(zlib.gunzipSync),
  createZstdCompress: streaming(zlib.zstdCompressSync),
  createZstdDecompress: streaming(zlib.zstdDecompressSync),
};
