// Encodes and decodes bodies in br, zstd and gzip with the runtime's `node:zlib`. The reader sets the pace: no input is
// read while output is unread. When the source pauses, the encoder is flushed, so that the head of a page does not wait
// for its end. If the source fails, the encoded body fails too and never ends properly. Short bodies are encoded in one
// piece, at half the cost. Each level is the last before 2 % less output would cost 50 % more time; zstd uses a cheap
// level, because few clients accept it without br.

import {
  brotliCompressSync,
  type Coder,
  constants,
  createBrotliCompress,
  createBrotliDecompress,
  createGunzip,
  createGzip,
  createZstdCompress,
  createZstdDecompress,
  gzipSync,
  zstdCompressSync,
} from "node:zlib";
import type { After } from "../../../config/runtime/timers.ts";
import { type Bytes, KiB, MiB, millis } from "../../../config/runtime/units.ts";
import { lengthOf, sourceOf } from "../../body/body-parts.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { type ByteSource, unsized } from "../../body/source.ts";
import type { Coding } from "../../http/accept-encoding.ts";
import type { SiblingPorts } from "./siblings.ts";

/** The most memory of one encoder or decoder. If their share of the isolate's memory is in use, text goes out plain. */
export const ENCODER_BYTES = 1.5 * MiB;
/** After such a pause of the origin what was encoded so far goes out: a page's head must not wait for its foot. */
const COMPRESS_FLUSH_MILLIS = 25;
/**
 * Bodies up to this length are encoded in one piece, at half the cost: it holds up the isolate for about two
 * milliseconds.
 */
const COMPRESS_AT_ONCE_BYTES = 64 * KiB;

/** Bytes that the encoders and decoders of this isolate hold. */
let heldByCoders = 0;

/** Counts them for the isolate. A shard counts through its instance (instances.ts), so a reset returns them. */
export const holdCoder: Hold = (byteLength) => {
  heldByCoders += byteLength;
};

/** What the coders need of their shard. */
interface CoderPorts {
  readonly after: After;
  readonly holdCoder: Hold;
}

/** The encoder and decoder of one shard. `memory`: bytes for all encoders and decoders of the isolate. */
export const codersWith = (ports: CoderPorts, memory: Bytes): Pick<SiblingPorts, "encode" | "decode"> => ({
  encode(plain, coding) {
    const length = lengthOf(plain);
    if (length !== undefined && length <= COMPRESS_AT_ONCE_BYTES) {
      if (plain.kind === "bytes") return { kind: "bytes", bytes: encodedAtOnce(plain.bytes, coding) };
      return unsized(atOnce(sourceOf(plain), coding, length));
    }
    return isRoomIn(memory) ? unsized(new Coded(sourceOf(plain), () => encoderOf(coding, length), ports)) : undefined;
  },
  decode: (encoded, coding) =>
    isRoomIn(memory) ? new Coded(encoded, () => ({ coder: DECODERS[coding](), flush: undefined }), ports) : undefined,
});

const isRoomIn = (memory: Bytes): boolean => heldByCoders + ENCODER_BYTES <= memory;

/** A coder, and its flush operation. */
interface Engine {
  readonly coder: Coder;
  readonly flush: number | undefined;
}

/** Window sizes in powers of two. They fit a page of usual size; larger ones would cost each encoder megabytes. */
const WINDOW = { least: 16, most: 18 } as const;

const GZIP = { level: 5 } as const;
const ZSTD = { params: { [constants.ZSTD_c_compressionLevel]: 3, [constants.ZSTD_c_windowLog]: WINDOW.most } };
const brotli = (length: number | undefined) => {
  const fitting = length === undefined ? WINDOW.most : Math.ceil(Math.log2(length + 16));
  return {
    params: {
      [constants.BROTLI_PARAM_QUALITY]: 5,
      [constants.BROTLI_PARAM_LGWIN]: Math.min(WINDOW.most, Math.max(WINDOW.least, fitting)),
      ...(length === undefined ? {} : { [constants.BROTLI_PARAM_SIZE_HINT]: length }),
    },
  };
};

function encoderOf(coding: Coding, length: number | undefined): Engine {
  switch (coding) {
    case "br":
      return { coder: createBrotliCompress(brotli(length)), flush: constants.BROTLI_OPERATION_FLUSH };
    case "zstd":
      return { coder: createZstdCompress(ZSTD), flush: constants.ZSTD_e_flush };
    case "gzip":
      return { coder: createGzip(GZIP), flush: constants.Z_SYNC_FLUSH };
  }
}

const AT_ONCE: Readonly<Record<Coding, (plain: Uint8Array) => Uint8Array>> = {
  br: (plain) => brotliCompressSync(plain, brotli(plain.byteLength)),
  zstd: (plain) => zstdCompressSync(plain, ZSTD),
  gzip: (plain) => gzipSync(plain, GZIP),
};

/** The result is copied, because it may be a small part of a large buffer. */
const encodedAtOnce = (plain: Uint8Array, coding: Coding): Uint8Array => new Uint8Array(AT_ONCE[coding](plain));

/** Encodes a short body once all of it has arrived. */
function atOnce(plain: ByteSource, coding: Coding, length: number): ByteSource {
  let done = false;
  return {
    async read() {
      if (done) return undefined;
      const whole = new Uint8Array(length);
      let received = 0;
      for (let chunk = await plain.read(); chunk !== undefined; chunk = await plain.read()) {
        if (received + chunk.byteLength > length) throw new Error(`body has more than ${length} bytes`);
        whole.set(chunk, received);
        received += chunk.byteLength;
      }
      if (received < length) throw new Error(`body ended after ${received} of ${length} bytes`);
      done = true;
      return encodedAtOnce(whole, coding);
    },
    cancel: () => plain.cancel(),
  };
}

const DECODERS = { br: createBrotliDecompress, zstd: createZstdDecompress, gzip: createGunzip } as const;

/**
 * A source whose bytes go through a coder. The coder is created with the first read, because some bodies are never
 * read.
 */
class Coded implements ByteSource {
  readonly #source: ByteSource;
  readonly #begin: () => Engine;
  readonly #ports: CoderPorts;
  #engine: Engine | undefined;
  /** Output that has not been read yet. */
  readonly #ready: Uint8Array[] = [];
  #end: "open" | "complete" | "left" | { readonly cause: unknown } = "open";
  #feeding = false;
  /** The current read of the source. */
  #next: Promise<Uint8Array | undefined> | undefined;
  #hasUnflushed = false;
  #wake: (() => void) | undefined;

  constructor(source: ByteSource, begin: () => Engine, ports: CoderPorts) {
    this.#source = source;
    this.#begin = begin;
    this.#ports = ports;
  }

  async read(): Promise<Uint8Array | undefined> {
    this.#engine ??= this.#start();
    while (true) {
      const chunk = this.#ready.shift();
      if (chunk !== undefined) return chunk;
      if (this.#end === "complete" || this.#end === "left") return undefined;
      if (this.#end !== "open") throw this.#end.cause;
      if (!this.#feeding) void this.#feed(this.#engine);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  cancel(): void {
    this.#source.cancel();
    this.#finish("left");
  }

  #start(): Engine {
    const engine = this.#begin();
    this.#ports.holdCoder(ENCODER_BYTES);
    engine.coder.on("data", (chunk) => {
      // The chunk is a small part of a large buffer. Copying it keeps the buffer from staying in memory.
      this.#ready.push(new Uint8Array(chunk));
      this.#wake?.();
    });
    engine.coder.on("end", () => this.#finish("complete"));
    engine.coder.on("error", (cause) => this.#finish({ cause }));
    return engine;
  }

  /** Feeds the coder until it produces output. */
  async #feed(engine: Engine): Promise<void> {
    this.#feeding = true;
    try {
      while (this.#end === "open" && this.#ready.length === 0) {
        if (!(await this.#feedOnce(engine))) return;
      }
    } catch (cause) {
      this.#finish({ cause });
    } finally {
      this.#feeding = false;
    }
  }

  /** Writes one chunk, or flushes if none arrives soon. False at the end; the coder then outputs the rest by itself. */
  async #feedOnce({ coder, flush }: Engine): Promise<boolean> {
    this.#next ??= this.#source.read();
    if (flush !== undefined && this.#hasUnflushed && (await isLate(this.#next, this.#ports.after))) {
      this.#hasUnflushed = false;
      await new Promise<void>((resolve) => coder.flush(flush, resolve));
      return true;
    }
    const chunk = await this.#next;
    this.#next = undefined;
    if (this.#end !== "open") return false;
    if (chunk === undefined) {
      coder.end();
      return false;
    }
    this.#hasUnflushed = true;
    await new Promise<void>((resolve) => coder.write(chunk, resolve));
    return true;
  }

  #finish(end: "complete" | "left" | { readonly cause: unknown }): void {
    if (this.#end !== "open") return;
    this.#end = end;
    if (this.#engine !== undefined) {
      this.#ports.holdCoder(-ENCODER_BYTES);
      this.#engine.coder.destroy();
    }
    this.#wake?.();
  }
}

/** Whether a read takes so long that the output so far should be flushed. */
async function isLate(next: Promise<unknown>, after: After): Promise<boolean> {
  let cancelTimer = (): void => undefined;
  const late = new Promise<boolean>((resolve) => {
    cancelTimer = after(millis(COMPRESS_FLUSH_MILLIS), () => resolve(true));
  });
  const ended = next.then(
    () => false,
    // The caller that awaits the read handles its error.
    () => false,
  );
  const result = await Promise.race([ended, late]);
  cancelTimer();
  return result;
}
