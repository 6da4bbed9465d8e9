// Joins the segments of a large object, or of a range of it, into one body. Segments are requested ahead of the reader:
// one at first, and twice as many each time the reader had to wait. So a fast client gets the full bandwidth, and a
// slow one costs no more than it reads. At the origin's gate, read-ahead requests yield to others. If a segment belongs
// to another version, is unavailable or is too short, the body fails: it never mixes versions and never ends early
// without an error.

import { flightMemory } from "../body/flight-memory.ts";
import type { Body, ByteSource } from "../body/source.ts";
import type { ByteRange } from "../http/range.ts";
import { SEGMENT_FAILURES } from "../shard/answer/failures.ts";
import { SHARD_LIMITS } from "../shard/limits.ts";
import type { UpstreamFailure } from "../tier/tier.ts";
import type { SegmentSet } from "../tier/wire.ts";
import { rangeOf, segmentsOf } from "./segments.ts";
import type { ServedBytes } from "./stored-share.ts";

/** Why a segment is unavailable: the object has changed, or something failed. */
export class SegmentError extends Error {
  readonly reason: "changed" | UpstreamFailure;
  constructor(reason: "changed" | UpstreamFailure) {
    super(reason === "changed" ? "the object changed while it was being sent" : reason.detail);
    this.reason = reason;
  }
}

/**
 * A segment, open at its first byte. A passing body also provides the segments after it, so reading ahead is pointless
 * there.
 */
export interface OpenedSegment {
  readonly source: ByteSource;
  readonly from: "owner" | "passing";
  /** Whether its owner had it stored. */
  readonly isStored: boolean;
}

/** Opens a segment; rejects with a `SegmentError`. `ahead` means that no reader is waiting for it yet. */
export type OpenSegment = (index: number, need: "now" | "ahead") => Promise<OpenedSegment>;

/** A requested segment and its state. */
interface OpeningSegment {
  readonly opened: Promise<OpenedSegment>;
  state: "requested" | "open" | "failed";
}

/**
 * Bytes that all bodies of the isolate read ahead, at most the flights' share: flights hold them. Not counting the one
 * segment that each body may always request.
 */
let readAheadBytes = 0;

/** How many segments a body requests ahead. The number doubles whenever the reader has to wait for the next one. */
class ReadAhead {
  readonly #size: number;
  #width: number = SHARD_LIMITS.segmentsAhead;

  constructor(size: number) {
    this.#size = size;
  }

  get width(): number {
    return this.#width;
  }

  widen(): void {
    const together = flightMemory.share - readAheadBytes;
    const more = Math.min(this.#width, Math.floor(SHARD_LIMITS.aheadBytes / this.#size) - this.#width);
    this.#set(this.#width + Math.max(0, Math.min(more, Math.floor(together / this.#size))));
  }

  /** Resets the width: reading ahead overloaded the shard or the origin, or the body has ended. */
  narrow(): void {
    this.#set(SHARD_LIMITS.segmentsAhead);
  }

  #set(width: number): void {
    readAheadBytes += (width - this.#width) * this.#size;
    this.#width = width;
  }
}

/**
 * The bytes of `range`, in order. Calls `onClose` once, when no more segments will be opened, with the number of bytes
 * sent.
 */
export function assemble(
  set: SegmentSet,
  range: ByteRange,
  open: OpenSegment,
  onClose: (sent: ServedBytes) => void,
): ByteSource {
  const sent = { stored: 0, fetched: 0 };
  const wanted = segmentsOf(set, range);
  const window = new ReadAhead(set.size);
  const ahead: OpeningSegment[] = [];
  let toOpen = wanted.first;
  let current: (OpenedSegment & { position: number; readonly last: number }) | undefined;
  let toRead = wanted.first;
  let isClosed = false;

  const request = (index: number, need: "now" | "ahead"): OpeningSegment => {
    const segment: OpeningSegment = { opened: open(index, need), state: "requested" };
    // A reader that continues gets this error from `opened`; a reader that has left does not need it.
    segment.opened.then(
      () => {
        segment.state = "open";
      },
      () => {
        segment.state = "failed";
      },
    );
    return segment;
  };
  const openUpTo = (index: number): void => {
    while (toOpen <= Math.min(wanted.last, index)) {
      ahead.push(request(toOpen, toOpen <= toRead + 1 ? "now" : "ahead"));
      toOpen += 1;
    }
  };
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    current?.source.cancel();
    for (const { opened } of ahead.splice(0)) void opened.then(({ source }) => source.cancel()).catch(() => undefined);
    window.narrow();
    onClose(sent);
  };
  /**
   * The next segment. If its read-ahead request failed, it is requested once more: the shard or the origin may have
   * been busy, and giving up would waste everything already sent.
   */
  const next = async (index: number): Promise<OpenedSegment> => {
    openUpTo(index);
    const segment = ahead.shift() as OpeningSegment;
    const hadToWait = segment.state === "requested" && index > wanted.first;
    try {
      const opened = await segment.opened;
      if (hadToWait && opened.from === "owner") window.widen();
      return opened;
    } catch (cause) {
      if (index === wanted.first || !(cause instanceof SegmentError) || cause.reason === "changed") throw cause;
      window.narrow();
      return request(index, "now").opened;
    }
  };
  const nextChunk = async (): Promise<Uint8Array | undefined> => {
    while (!isClosed) {
      if (current === undefined) {
        if (toRead > wanted.last) break;
        const opened = await next(toRead);
        const { first, last } = rangeOf(set, toRead);
        current = { ...opened, position: first, last };
        toRead += 1;
        openUpTo(toRead - 1 + window.width);
      }
      const chunk = await current.source.read();
      if (chunk === undefined) throw new Error("a segment ended before its last byte");
      const start = current.position;
      const { isStored } = current;
      current.position += chunk.byteLength;
      if (current.position > current.last + 1) throw new Error("a segment is longer than announced");
      if (current.position > current.last) {
        current.source.cancel();
        current = undefined;
      }
      const end = Math.min(chunk.byteLength, range.last + 1 - start);
      sent[isStored ? "stored" : "fetched"] += Math.max(0, end - Math.max(0, range.first - start));
      if (start + end > range.last) close();
      if (start + end > range.first) return chunk.subarray(Math.max(0, range.first - start), end);
    }
    close();
    return undefined;
  };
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

/** Why a response could not start. */
export type NotBegun = { readonly kind: "changed" } | { readonly kind: "failed"; readonly failure: UpstreamFailure };

/**
 * Reads the first `chunks` chunks, which contain the first bytes of the object. Until then the response can still be
 * replaced by another; afterwards it can only be aborted.
 */
export async function begin(
  body: Body & { readonly kind: "stream" },
  chunks: number,
): Promise<{ readonly kind: "begun"; readonly body: Body } | NotBegun> {
  const source = body.open();
  const taken: Uint8Array[] = [];
  try {
    for (let read = 0; read < chunks; read += 1) {
      const chunk = await source.read();
      if (chunk !== undefined) taken.push(chunk);
    }
  } catch (cause) {
    source.cancel();
    if (!(cause instanceof SegmentError)) return { kind: "failed", failure: SEGMENT_FAILURES.broken };
    return cause.reason === "changed" ? { kind: "changed" } : { kind: "failed", failure: cause.reason };
  }
  const rest: ByteSource = { read: async () => taken.shift() ?? source.read(), cancel: () => source.cancel() };
  return { kind: "begun", body: { kind: "stream", length: body.length, open: () => rest } };
}
