// Lets several clients read one body while it arrives, each at its own speed. The whole body is retained while it may
// still be cached. Otherwise the buffer is *throttled*: it holds only what the slowest reader still needs, and makes
// the writer wait. So a body of any size passes in bounded memory. A truncated body always ends with an error.
//
// Small chunks are copied into blocks, which take at most twice their content. Each separate chunk has hundreds of
// bytes of overhead, so an origin that sends byte by byte could otherwise fill the isolate with uncounted memory.

import { KiB } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { Body, ByteSource } from "./source.ts";

/** Chunks smaller than this are copied into blocks: a separate chunk takes up to 1.6 KB besides its content. */
export const SMALL_CHUNK_BYTES = 4 * KiB;
/** The largest block for small chunks. Up to this size, each block is as large as all earlier ones together. */
const CHUNK_BLOCK_BYTES = 64 * KiB;
/**
 * The maximum number of bytes that a buffer holds for slow readers when the body will not be stored. Beyond that, the
 * writer waits.
 */
export const THROTTLED_FLIGHT_BYTES = 512 * KiB;
/** The overhead of one reader: its messages and streams in the shard and in the edge. */
export const BODY_READER_BYTES = 24 * KiB;

/** A piece of memory with bytes of the body, which may have room for more. */
interface Block {
  readonly bytes: Uint8Array;
  /** How many bytes of the block are filled. */
  used: number;
}

/** A reader's position: a block's number, and an offset in that block. The next `taken` bytes are being sent. */
interface Reader {
  block: number;
  offset: number;
  taken: number;
  wake: (() => void) | undefined;
}

type End =
  { readonly kind: "open" } | { readonly kind: "complete" } | { readonly kind: "broken"; readonly cause: unknown };

export class BodyBuffer {
  #blocks: Block[] = [];
  /** Number of the first block still held. */
  #base = 0;
  /** Bytes of the body that are held, and the size of the blocks that hold them. */
  #held = 0;
  #memory = 0;
  /** Whether the body has become an entry, whose memory the store counts. */
  #isHandedOver = false;
  #end: End = { kind: "open" };
  #keeps: boolean;
  readonly #isShort: boolean;
  readonly #hold: Hold;
  readonly #readers = new Set<Reader>();
  #resumeWriter: (() => void) | undefined;

  /**
   * `keep: "whole"` holds all bytes until `release`, unless memory is short; `keep: "unread"` only those that some
   * reader still needs; `keep: "short"` all bytes of a short body in any case, because requests wait for the whole.
   */
  constructor(keep: "whole" | "unread" | "short", hold: Hold) {
    this.#keeps = keep !== "unread";
    this.#isShort = keep === "short";
    this.#hold = hold;
  }

  /** Whether a new reader would get the whole body. */
  get joinable(): boolean {
    return this.#base === 0 && this.#end.kind !== "broken";
  }

  /** Whether the body is complete and all of it is held: only such a body may become an entry. */
  get whole(): boolean {
    return this.#keeps && this.#end.kind === "complete";
  }

  get isComplete(): boolean {
    return this.#end.kind === "complete";
  }

  /** Whether the rest of the body is neither read nor stored. */
  get abandoned(): boolean {
    return !this.#keeps && this.#readers.size === 0;
  }

  get isRead(): boolean {
    return this.#readers.size > 0;
  }

  /** Whether a reader is waiting for more bytes. */
  get isAwaited(): boolean {
    return [...this.#readers].some(({ wake }) => wake !== undefined);
  }

  get held(): number {
    return this.#held;
  }

  /** Adds a chunk. Once the body is too large to cache, the buffer keeps only unread bytes. */
  write(chunk: Uint8Array): void {
    if (this.#end.kind !== "open" || chunk.byteLength === 0) return;
    this.#append(chunk);
    const isTooMuch = !this.#isShort && this.#memory > flightMemory.allowance;
    if (this.#held > EDGE_LIMITS.entryBytes || isTooMuch) this.#keeps = false;
    this.#dropRead();
    this.#wakeReaders();
  }

  #append(chunk: Uint8Array): void {
    const tail = this.#blocks.at(-1);
    const room = tail === undefined ? 0 : tail.bytes.byteLength - tail.used;
    if (tail !== undefined && chunk.byteLength <= room) {
      tail.bytes.set(chunk, tail.used);
      tail.used += chunk.byteLength;
      this.#count(chunk.byteLength, 0);
      return;
    }
    const isLarge = tail === undefined || chunk.byteLength >= SMALL_CHUNK_BYTES;
    // Copy a chunk that is a small view of a larger buffer, or it would keep that buffer in memory.
    const isOwn = chunk.byteLength * 2 > chunk.buffer.byteLength;
    let bytes = chunk;
    if (!isLarge || !isOwn) {
      bytes = new Uint8Array(Math.max(chunk.byteLength, Math.min(this.#held, CHUNK_BLOCK_BYTES)));
      bytes.set(chunk);
    }
    this.#blocks.push({ bytes, used: chunk.byteLength });
    this.#count(chunk.byteLength, bytes.byteLength);
  }

  end(): void {
    this.#finish({ kind: "complete" });
  }

  /** Ends the body with an error, which every reader gets after the last byte. */
  break(cause: unknown): void {
    this.#finish({ kind: "broken", cause });
  }

  /** Undefined if the writer may continue at once; otherwise resolves when the readers have caught up. */
  room(): Promise<void> | undefined {
    if (!this.#isFull()) return undefined;
    return new Promise((resolve) => {
      this.#resumeWriter = resolve;
    });
  }

  /**
   * Drops the slowest readers if they delay faster ones. With `isAwaitedBeyond` (requests wait for a later segment),
   * the slowest are always dropped.
   */
  cutStalled(isAwaitedBeyond = false): void {
    const last = [...this.#readers].filter((reader) => reader.block === this.#base && !this.#isAtEnd(reader));
    if (last.length === this.#readers.size && !isAwaitedBeyond) return;
    for (const reader of last) this.#remove(reader);
  }

  /** Returns a new reader at the start of the body. Throws unless `joinable`. */
  read(): ByteSource {
    if (!this.joinable) throw new Error("a body whose start has been released cannot be read");
    const reader: Reader = { block: 0, offset: 0, taken: 0, wake: undefined };
    this.#readers.add(reader);
    this.#hold(BODY_READER_BYTES);
    return {
      read: async () => {
        while (true) {
          if (!this.#readers.has(reader)) throw new Error("reader was cut off: it delayed the others for too long");
          const bytes = this.#take(reader);
          if (bytes !== undefined) return bytes;
          if (this.#end.kind === "complete") {
            this.#remove(reader);
            return undefined;
          }
          if (this.#end.kind === "broken") {
            this.#remove(reader);
            throw this.#end.cause;
          }
          await new Promise<void>((resolve) => {
            reader.wake = resolve;
          });
        }
      },
      cancel: () => this.#remove(reader),
    };
  }

  /** Returns the complete body as one array for the store. The array replaces the buffer's blocks, to save memory. */
  bytes(): Uint8Array {
    if (!this.whole) throw new Error("only a whole body becomes an entry");
    const held = this.#held;
    this.#count(-held, -this.#memory);
    this.#isHandedOver = true;
    const first = this.#blocks[0];
    if (this.#blocks.length === 1 && first?.used === first?.bytes.byteLength && first !== undefined) return first.bytes;
    const body = new Uint8Array(held);
    const starts: number[] = [];
    let offset = 0;
    for (const { bytes, used } of this.#blocks) {
      starts.push(offset);
      body.set(bytes.subarray(0, used), offset);
      offset += used;
    }
    for (const reader of this.#readers) {
      reader.offset += starts[reader.block] ?? held;
      reader.block = 0;
    }
    this.#blocks = [{ bytes: body, used: held }];
    return body;
  }

  /** No new readers will attach: from now on the buffer holds only what current readers need. */
  release(): void {
    this.#keeps = false;
    this.#dropRead();
  }

  #isFull(): boolean {
    const room = Math.min(THROTTLED_FLIGHT_BYTES, flightMemory.allowance);
    return !this.#keeps && this.#memory > room && this.#readers.size > 0;
  }

  #finish(end: End): void {
    if (this.#end.kind !== "open") return;
    this.#end = end;
    this.#wakeReaders();
  }

  #remove(reader: Reader): void {
    if (!this.#readers.delete(reader)) return;
    this.#hold(-BODY_READER_BYTES);
    reader.wake?.();
    this.#dropRead();
  }

  #wakeReaders(): void {
    for (const reader of this.#readers) {
      reader.wake?.();
      reader.wake = undefined;
    }
  }

  /**
   * Returns the reader's next bytes, if any. They count as used memory until its next read, because a slow client still
   * holds them.
   */
  #take(reader: Reader): Uint8Array | undefined {
    reader.offset += reader.taken;
    reader.taken = 0;
    this.#advance(reader);
    this.#dropRead();
    const block = this.#blocks[reader.block - this.#base];
    if (block === undefined || reader.offset === block.used) return undefined;
    reader.taken = block.used - reader.offset;
    return block.bytes.subarray(reader.offset, block.used);
  }

  /** Moves a reader to the next block once it has finished a complete one. */
  #advance(reader: Reader): void {
    const index = reader.block - this.#base;
    if (this.#blocks[index]?.used !== reader.offset || index === this.#blocks.length - 1) return;
    reader.block += 1;
    reader.offset = 0;
  }

  #isAtEnd({ block, offset }: Reader): boolean {
    return this.#blocks[block - this.#base]?.used === offset;
  }

  #count(byteLength: number, memory: number): void {
    if (this.#isHandedOver) return;
    this.#held += byteLength;
    this.#memory += memory;
    this.#hold(memory);
  }

  /** Releases blocks that every reader has taken. */
  #dropRead(): void {
    if (!this.#keeps) {
      let taken = this.#base + this.#blocks.length;
      for (const reader of this.#readers) {
        this.#advance(reader);
        taken = Math.min(taken, this.#isAtEnd(reader) ? reader.block + 1 : reader.block);
      }
      while (this.#base < taken) {
        const { bytes, used } = this.#blocks.shift() as Block;
        this.#count(-used, -bytes.byteLength);
        this.#base += 1;
      }
      for (const reader of this.#readers) {
        if (reader.block >= this.#base) continue;
        reader.block = this.#base;
        reader.offset = 0;
      }
    }
    if (!this.#isFull()) {
      this.#resumeWriter?.();
      this.#resumeWriter = undefined;
    }
  }
}

/**
 * Returns a `Body` that streams from `buffer`. Reading is registered at once, or the buffer might discard the first
 * bytes.
 */
export function bodyFrom(buffer: BodyBuffer, response: { readonly body: Body }): Body {
  const reader = buffer.read();
  const length = response.body.kind === "stream" ? response.body.length : undefined;
  return { kind: "stream", length, open: () => reader };
}
