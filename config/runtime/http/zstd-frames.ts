// Finds where the frames of a zstd body end, from their headers alone (RFC 8878 section 3.1). A body may have any
// number of frames, but the decoders of workerd and Node silently drop the input that follows a frame in the same
// piece. Nothing is decoded or buffered here, and the decoder still checks each frame's content.

const FRAME_MAGIC = 0xfd2fb528;
/** The first of the sixteen magic numbers of skippable frames (RFC 8878 section 3.1.2). */
const SKIPPABLE_MAGIC = 0x184d2a50;
const RUN_LENGTH_BLOCK = 1;
/** The size of the longest field of a frame whose value is read. */
const NUMBER_BYTES = 4;

/**
 * A generator that steps through a zstd frame, yielding each field's length. The caller passes back the field's first
 * bytes as a little-endian number.
 */
type Layout = Generator<number, undefined, number>;

function* layoutOfFrame(): Layout {
  const magic = yield 4;
  if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) {
    const length = yield 4;
    yield length;
    return;
  }
  if (magic !== FRAME_MAGIC) throw new Error("body has bytes that are no zstd frame");
  const descriptor = yield 1;
  yield headerBytesAfter(descriptor);
  for (let isLast = false; !isLast;) {
    const block = yield 3;
    isLast = (block & 1) === 1;
    yield ((block >> 1) & 3) === RUN_LENGTH_BLOCK ? 1 : block >> 3;
  }
  const hasChecksum = (descriptor & 0x04) !== 0;
  if (hasChecksum) yield 4;
}

/** The length of the frame header after its descriptor byte (RFC 8878 section 3.1.1.1). */
function headerBytesAfter(descriptor: number): number {
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const window = isSingleSegment ? 0 : 1;
  const dictionaryId = [0, 1, 2, 4][descriptor & 3] as number;
  const contentSize = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] as number;
  return window + dictionaryId + contentSize;
}

/** Finds the ends of the frames in one zstd body, chunk by chunk. */
export class ZstdFrames {
  #layout: Layout = layoutOfFrame();
  #field: { length: number; read: number; value: number } = { length: 0, read: 0, value: 0 };
  #isWhole = false;

  /** Whether the chunks so far end exactly at a frame's end. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** The body's next chunk, cut after each frame. Throws if something else stands where a frame must begin. */
  *cut(chunk: Uint8Array): Generator<Uint8Array, undefined> {
    for (let rest = chunk; rest.length > 0;) {
      const end = this.#endOfFrameIn(rest);
      this.#isWhole = end !== undefined;
      yield rest.subarray(0, end);
      rest = rest.subarray(end ?? rest.length);
    }
  }

  #endOfFrameIn(bytes: Uint8Array): number | undefined {
    for (let at = 0; ;) {
      const field = this.#field;
      const taken = Math.min(field.length - field.read, bytes.length - at);
      for (let index = 0; index < Math.min(taken, NUMBER_BYTES - field.read); index += 1)
        field.value += (bytes[at + index] as number) * 256 ** (field.read + index);
      field.read += taken;
      at += taken;
      if (field.read < field.length) return undefined;
      const { done, value: length = 0 } = this.#layout.next(field.value);
      this.#field = { length, read: 0, value: 0 };
      if (done) {
        this.#layout = layoutOfFrame();
        return at;
      }
    }
  }
}

/**
 * The bytes that end a frame without a checksum: an empty last block. If no bytes have been `written` yet, a frame
 * header comes first.
 */
export const endOfFrame = (written: number): Uint8Array =>
  Uint8Array.of(...(written === 0 ? [0x28, 0xb5, 0x2f, 0xfd, 0x20, 0] : []), 1, 0, 0);

/** A body in pieces that a streaming decoder reads completely. Throws unless the body consists of whole frames. */
export async function* cutAfterFrames(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  const frames = new ZstdFrames();
  for await (const chunk of body) yield* frames.cut(chunk);
  if (!frames.isWhole) throw new Error("body ended within a zstd frame");
}
