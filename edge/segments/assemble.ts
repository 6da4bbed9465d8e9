// Joins the segments of a large object, or of a range of it, into one body. Segments are requested ahead of the reader:
// one at first, and twice as many each time the reader had to wait. So a fast client gets the full bandwidth, and a
// slow one costs little more than it reads. Segments that are far away can begin with the whole window instead. At the
// origin's limiter, read-ahead requests yield to others. If a segment belongs to another version, or fails twice, the body
// fails: it never mixes versions and never ends early without an error.

import { flightMemory } from "../body/flight-memory.ts";
import type { ByteSource } from "../body/source.ts";
import type { ByteRange } from "../http/range.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { UpstreamFailure } from "../tier/tier.ts";
import type { SegmentSet } from "../tier/wire.ts";
import { rangeOf, segmentsOf } from "./segments.ts";
import type { ServedBytes } from "./stored-share.ts";

/**
 * The maximum number of segments that are requested ahead of a fast client. With the current segment and a probe, that
 * makes the six connections that the platform allows a request.
 */
export const SEGMENTS_AHEAD = 4;

/** Why a segment is unavailable: the object has been replaced, or something failed. */
export class SegmentError extends Error {
  readonly reason: "replaced" | UpstreamFailure;
  constructor(reason: "replaced" | UpstreamFailure) {
    super(reason === "replaced" ? "the object changed while it was being sent" : reason.detail);
    this.reason = reason;
  }
}

export interface OpenedSegment {
  readonly source: ByteSource;
  /** Whether the segment's shard served it from its cache. */
  readonly isStored: boolean;
}

/** How urgently a segment is needed. `ahead`: no reader is waiting for it yet. */
export type Need = "now" | "ahead";

/** Opens a segment; rejects with a `SegmentError`. */
export type OpenSegment = (index: number, need: Need) => Promise<OpenedSegment>;

/**
 * How a download starts reading ahead: gradually (`slow-start`), or with `SEGMENTS_AHEAD` segments at once
 * (`full-window`), which saves two round trips.
 */
export type WindowMode = "slow-start" | "full-window";

interface OpeningSegment {
  readonly opened: Promise<OpenedSegment>;
  readonly need: Need;
  isPending: boolean;
}

interface CurrentSegment extends OpenedSegment {
  readonly index: number;
  /** The offset in the object of the next byte that `source` will return. */
  position: number;
  readonly isSecondAttempt: boolean;
}

/**
 * The bytes that this isolate's downloads have reserved for reading ahead; at most `flightMemory.share`. Each
 * download's next segment is excluded, because it stays at its shard until read.
 */
let readAheadBytes = 0;

/**
 * The bytes of `range`, in order. Calls `onClose` once, when no more segments will be opened, with the number of bytes
 * sent.
 */
export function assemble(
  set: SegmentSet,
  range: ByteRange,
  open: OpenSegment,
  onClose: (sent: ServedBytes) => void,
  windowMode: WindowMode = "slow-start",
): ByteSource {
  // Track the download's progress. The functions below share this state.
  const sent = { stored: 0, fetched: 0 };
  const wanted = segmentsOf(set, range);
  /** The segments from `toRead` on that have been requested. */
  const ahead: OpeningSegment[] = [];
  let width = windowMode === "full-window" ? SEGMENTS_AHEAD : 1;
  let toRead = wanted.first;
  /** The offset in the object of the next byte to send. */
  let toSend = range.first;
  let current: CurrentSegment | undefined;
  let isClosed = false;
  /** The bytes added to `readAheadBytes` for the chunk that is being sent. */
  let chunkBytes = 0;

  // Keep up to `width` segments requested ahead of the reader, and count their memory in `readAheadBytes`.
  const request = (need: Need): void => {
    const opening = open(toRead + ahead.length, need);
    const opened = need === "ahead" ? opening.then((one) => buffered(one, set.size)) : opening;
    const segment: OpeningSegment = { opened, need, isPending: true };
    const arrived = (): void => {
      segment.isPending = false;
    };
    // Handle a rejection here too, in case the reader has left. A reader that continues gets the error from `opened`.
    opened.then(arrived, arrived);
    if (need === "ahead") readAheadBytes += set.size;
    ahead.push(segment);
  };
  const readAhead = (): void => {
    while (ahead.length < width && toRead + ahead.length <= wanted.last) {
      if (ahead.length > 0 && readAheadBytes + set.size > flightMemory.share) return;
      request(ahead.length === 0 ? "now" : "ahead");
    }
  };
  const take = (): OpeningSegment => {
    const segment = ahead.shift() as OpeningSegment;
    if (segment.need === "ahead") readAheadBytes -= set.size;
    return segment;
  };
  const countChunk = (size: number): void => {
    readAheadBytes += size - chunkBytes;
    chunkBytes = size;
  };

  // End the download: cancel the current segment and those ahead, and report the bytes sent.
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    countChunk(0);
    current?.source.cancel();
    while (ahead.length > 0) void take().opened.then(({ source }) => source.cancel(), noLongerNeeded);
    onClose(sent);
  };

  // Move on to the next segment.
  const begin = async (index: number, opening: Promise<OpenedSegment>, isSecondAttempt: boolean): Promise<void> => {
    const opened = await opening;
    if (isClosed) opened.source.cancel();
    else current = { ...opened, index, position: rangeOf(set, index).first, isSecondAttempt };
  };
  /**
   * Requests a segment once more: a shard may have restarted, or an origin may have been busy or have closed an idle
   * connection. Giving up would waste everything already sent.
   */
  const retry = (index: number, cause: unknown): Promise<void> => {
    if (isClosed || (cause instanceof SegmentError && cause.reason === "replaced")) throw cause;
    width = 1;
    return begin(index, open(index, "now"), true);
  };
  /** The window doubles if the reader has to wait, and shrinks if all segments have arrived. */
  const beginNext = async (): Promise<void> => {
    const index = toRead;
    toRead += 1;
    if (index === wanted.first) {
      const opening = open(index, "now");
      if (windowMode === "full-window") readAhead();
      // Do not retry the first segment. Nothing has been sent yet, so the client can still get a proper error.
      return begin(index, opening, false);
    }
    const segment = take();
    if (segment.isPending) width = Math.min(2 * width, SEGMENTS_AHEAD);
    else if (!ahead.some(({ isPending }) => isPending)) width = Math.max(1, width - 1);
    return begin(index, segment.opened, false).catch((cause) => retry(index, cause));
  };

  /** Reads a chunk of a segment, and returns its bytes that are due: none if they lie before `toSend`. */
  const readFrom = async (segment: CurrentSegment): Promise<Uint8Array> => {
    // Read stored segments after the first in large chunks, as long as read-ahead uses under half of the flights'
    // memory.
    const isLarge = segment.isStored && segment.index > wanted.first && 2 * readAheadBytes < flightMemory.share;
    countChunk(isLarge ? EDGE_LIMITS.segmentReadBytes : 0);
    const chunk = await segment.source.read(isLarge ? chunkBytes : undefined);
    if (chunk === undefined) throw new Error("a segment ended before its last byte");
    const start = segment.position;
    const { last } = rangeOf(set, segment.index);
    segment.position += chunk.byteLength;
    if (segment.position > last + 1) throw new Error("a segment is longer than announced");
    if (segment.position > last) {
      segment.source.cancel();
      current = undefined;
    }
    const due = chunk.subarray(Math.max(0, toSend - start), range.last + 1 - start);
    toSend += due.byteLength;
    sent[segment.isStored ? "stored" : "fetched"] += due.byteLength;
    if (toSend > range.last) close();
    return due;
  };

  // Read on until some bytes are due. A segment that breaks off is requested once more, and its sent bytes are skipped.
  const nextChunk = async (): Promise<Uint8Array | undefined> => {
    while (!isClosed) {
      const segment = current;
      if (segment === undefined) {
        await beginNext();
        if (!isClosed) readAhead();
        continue;
      }
      try {
        const due = await readFrom(segment);
        if (due.byteLength > 0) return due;
      } catch (cause) {
        if (segment.isSecondAttempt) throw cause;
        segment.source.cancel();
        await retry(segment.index, cause);
      }
    }
    return undefined;
  };

  // Any error that remains ends the download, and reaches the reader.
  return {
    async read() {
      try {
        return await nextChunk();
      } catch (cause) {
        close();
        throw cause;
      }
    },
    cancel: close,
  };
}

const noLongerNeeded = (): void => undefined;

/**
 * Reads a segment of at most `size` bytes into memory. An unread segment would hold memory at its shard, and block a
 * connection. The platform allows a request only six.
 */
async function buffered({ source, isStored }: OpenedSegment, size: number): Promise<OpenedSegment> {
  const chunks: Uint8Array[] = [];
  for (let length = 0; length <= size;) {
    const chunk = await source.read(isStored ? EDGE_LIMITS.segmentReadBytes : undefined);
    if (chunk === undefined) return { source: { read: async () => chunks.shift(), cancel: noLongerNeeded }, isStored };
    chunks.push(chunk);
    length += chunk.byteLength;
  }
  source.cancel();
  throw new Error("a segment is longer than announced");
}
