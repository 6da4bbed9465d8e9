// A byte stream that arrives later: a Transform around a DelayQueue with Node's clock and timer. The end of the stream
// is delayed like its bytes. Back-pressure is real: a full queue, or a reader that does not read, stops the writer.

import { Transform, type TransformCallback } from "node:stream";
import { bytes, MiB, type Millis, millis } from "../../../config/runtime/units.ts";
import { DelayQueue } from "./delay-queue.ts";

/**
 * The limit of bytes in flight in each direction of an emulated connection. It allows 28 MB/s at 150 ms, more than a
 * shop needs.
 */
const LINK_BYTES = 4 * MiB;
/** The extra delay of a lost packet: TCP's minimum retransmission timeout on most systems. */
const RETRANSMISSION_MILLIS = 200;

const END = Symbol("end of stream");

/** Delays every chunk, and the end, by `delay`. `hold` and `release` stop and resume delivery. */
export class DelayStream extends Transform {
  readonly #queue: DelayQueue<Buffer | typeof END>;
  #delay: Millis;
  #loss = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The writer's callback, held while the queue is full. */
  #resumeWriter: TransformCallback | undefined;
  #finish: TransformCallback | undefined;
  /** Whether the reader has requested more data since its buffer was full. */
  #isRequested = true;

  constructor(delay: Millis) {
    super();
    this.#delay = delay;
    this.#queue = new DelayQueue(delay, bytes(LINK_BYTES));
  }

  /**
   * Delays later chunks by `delay` and, with the probability `loss` (0 to 1), by the time until a lost packet is sent
   * again.
   */
  impair(delay: Millis, loss: number): void {
    this.#delay = delay;
    this.#loss = loss;
  }

  hold(): void {
    this.#queue.hold();
  }

  release(): void {
    this.#queue.release();
    this.#deliver();
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, callback: TransformCallback): void {
    const isLost = this.#loss > 0 && Math.random() < this.#loss;
    this.#queue.delayBy(millis(this.#delay + (isLost ? RETRANSMISSION_MILLIS : 0)));
    this.#queue.push(chunk, bytes(chunk.byteLength), performance.now());
    if (this.#queue.isFull) this.#resumeWriter = callback;
    else callback();
    this.#deliver();
  }

  override _flush(callback: TransformCallback): void {
    this.#finish = callback;
    this.#queue.push(END, bytes(0), performance.now());
    this.#deliver();
  }

  override _read(size: number): void {
    this.#isRequested = true;
    super._read(size);
    this.#deliver();
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    clearTimeout(this.#timer);
    super._destroy(error, callback);
  }

  #deliver(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    // Due items stay in the queue while the reader is slow, so that the queue's limit covers them. Delivery resumes at
    // the next `_read`. The buffer's length would mislead, since `_read` is called before the buffer is emptied.
    if (this.destroyed || !this.#isRequested) return;
    for (const item of this.#queue.takeDue(performance.now())) {
      if (item === END) this.#finish?.();
      else this.#isRequested = this.push(item);
    }
    if (this.#resumeWriter !== undefined && !this.#queue.isFull) {
      const resume = this.#resumeWriter;
      this.#resumeWriter = undefined;
      resume();
    }
    const dueAt = this.#queue.nextDueAt;
    if (dueAt !== undefined && !this.destroyed) {
      this.#timer = setTimeout(() => this.#deliver(), Math.max(1, Math.ceil(dueAt - performance.now())));
    }
  }
}
