// What Meridian uses of Node's modules in workerd. The runtime's own types leave them out, and those of Node would let a
// Worker use all of Node.

declare module "node:async_hooks" {
  export class AsyncLocalStorage<Store> {
    getStore(): Store | undefined;
    run<Result>(store: Store, act: () => Result): Result;
  }
}

// The platform's own digests cannot hash chunk by chunk synchronously.
declare module "node:crypto" {
  export interface Hash {
    update(chunk: Uint8Array): Hash;
    digest(encoding: "base64url"): string;
  }
  export function createHash(algorithm: "sha256"): Hash;
  export function hash(algorithm: "sha256", bytes: Uint8Array, encoding: "base64url"): string;
}

declare module "node:stream" {
  type Chunks = AsyncIterable<Uint8Array>;
  export function pipeline(source: Chunks, coder: object, ended: () => void): Chunks;
}

declare module "node:util" {
  export const types: { isProxy(value: unknown): boolean };
}

declare module "node:zlib" {
  interface Coder {
    write(chunk: Uint8Array, written: () => void): unknown;
    end(): unknown;
    flush(kind: number, flushed: () => void): void;
    read(): Uint8Array | null;
    destroy(cause?: unknown): unknown;
    readonly destroyed: boolean;
    /** The runtime's internal handle. Each call of its `write` fills at most one output buffer. */
    readonly _handle?: { write?: (...step: unknown[]) => void } | null;
    on(event: "data", take: (chunk: Uint8Array) => void): unknown;
    on(event: "end" | "readable", act: () => void): unknown;
    on(event: "error", failed: (cause: Error) => void): unknown;
  }
  interface Params {
    readonly params: Readonly<Record<number, number>>;
    readonly finishFlush?: number;
  }
  export function brotliCompressSync(plain: Uint8Array, options: Params): Uint8Array;
  export function gzipSync(plain: Uint8Array, options: { readonly level: number }): Uint8Array;
  export function gunzipSync(compressed: Uint8Array): Uint8Array;
  interface Bounded {
    readonly maxOutputLength: number;
  }
  export function brotliDecompressSync(compressed: Uint8Array, options: Bounded): Uint8Array;
  export function unzipSync(compressed: Uint8Array, options: Bounded): Uint8Array;
  export function zstdDecompressSync(compressed: Uint8Array, options: Bounded): Uint8Array;
  export function zstdCompressSync(plain: Uint8Array, options: Params): Uint8Array;
  export function createBrotliCompress(options: Params): Coder;
  export function createBrotliDecompress(): Coder;
  export function createGunzip(): Coder;
  export function createGzip(options: { readonly level: number }): Coder;
  export function createZstdCompress(options: Params): Coder;
  export function createZstdDecompress(): Coder;
  export const constants: Readonly<
    Record<
      | "BROTLI_OPERATION_FLUSH"
      | "BROTLI_PARAM_LGWIN"
      | "BROTLI_PARAM_QUALITY"
      | "BROTLI_PARAM_SIZE_HINT"
      | "ZSTD_c_compressionLevel"
      | "ZSTD_c_windowLog"
      | "ZSTD_e_flush"
      | "Z_SYNC_FLUSH",
      number
    >
  >;
}
