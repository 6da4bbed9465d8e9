// Watches an origin's body while it is read: a long pause makes the body fail, and its end is reported once. Only time
// spent waiting for the origin counts. A slow reader is tolerated up to a limit, and the request's slot is free
// meanwhile. A body below the minimum rate continues, but is reported, so that its request returns its slot. The first
// read must come within the origin's own time limit, or the body is considered abandoned. Nothing is buffered.

import type { After } from "../../config/runtime/time/timers.ts";
import { KiB, type Millis, millis } from "../../config/runtime/units.ts";
import type { OriginBody } from "../ports.ts";
import { chunksOf } from "./chunks.ts";
import type { BytesReader } from "./early-body.worker.ts";
import { MinimumRate } from "./minimum-rate.ts";

/** Chunk size for reading an origin's body, unless its reader requests another size. */
const ORIGIN_READ_BYTES = 64 * KiB;
/**
 * A reader that reads nothing from an origin's body for this long loses its slot: a few such readers could occupy all
 * slots.
 */
export const ORIGIN_READER_REST_MILLIS = 500;
/**
 * A client that reads nothing for this long is cut off. Generous, because slow clients can pause for a minute or two.
 */
export const ORIGIN_READER_GONE_MILLIS = 300_000;

export interface Watch {
  /** The origin's longest allowed pause, and the longest allowed time until the first read. */
  readonly idle: Millis;
  /** The body's announced length in bytes, or infinity. It limits the size of reads. */
  readonly length: number;
  /** Aborts the exchange with the origin. */
  stop(): void;
  readonly after: After;
}

export interface WatchedBody {
  readonly body: OriginBody;
  /** Resolves when the body has ended, failed or been cancelled. */
  readonly ended: Promise<void>;
  /** Resolves once the body's consumer has read nothing for `ORIGIN_READER_REST_MILLIS`. */
  readonly resting: Promise<void>;
  /** Resolves when the origin has first fallen below `MIN_RATE`. */
  readonly dripping: Promise<void>;
}

/**
 * The body that `reader` reads, with its pauses watched. A read rejects if the origin pauses for too long or the body
 * fails.
 */
export function watchBody(reader: BytesReader, watch: Watch): WatchedBody {
  const end = Promise.withResolvers<void>();
  const rest = Promise.withResolvers<void>();
  const drip = Promise.withResolvers<void>();
  const minimumRate = new MinimumRate();
  const readChunk = chunksOf(reader, watch.length);
  let failure: Error | undefined;
  let isComplete = false;
  const giveUp = (reason: Error) => {
    if (failure !== undefined || isComplete) return;
    failure = reason;
    watch.stop();
    // The source is already aborted, so a second error adds nothing.
    reader.cancel(reason).catch(() => undefined);
    end.resolve();
  };
  const { after } = watch;
  let endPause = after(watch.idle, () => giveUp(new Error("the origin's body was never read")));
  const watchReader = () => {
    endPause = after(millis(ORIGIN_READER_REST_MILLIS), () => {
      rest.resolve();
      const gone = () => giveUp(new Error("the reader of the origin's body paused for too long"));
      endPause = after(millis(ORIGIN_READER_GONE_MILLIS - ORIGIN_READER_REST_MILLIS), gone);
    });
  };

  const body: OriginBody = {
    async read(max = ORIGIN_READ_BYTES) {
      endPause();
      if (failure !== undefined) throw failure;
      const since = Date.now();
      const result = await within(readChunk(max), watch);
      if (result.kind === "failed") giveUp(result.reason);
      // A body that was cancelled during the read must not seem complete.
      if (failure !== undefined) throw failure;
      if (result.kind !== "bytes") {
        isComplete = true;
        end.resolve();
        return undefined;
      }
      if (minimumRate.add(millis(Date.now() - since), result.bytes.byteLength) === "too-slow") drip.resolve();
      watchReader();
      return result.bytes;
    },
    cancel() {
      endPause();
      giveUp(new Error("the reader gave up"));
    },
  };
  return { body, ended: end.promise, resting: rest.promise, dripping: drip.promise };
}

type Read =
  | { readonly kind: "bytes"; readonly bytes: Uint8Array }
  | { readonly kind: "end" }
  | { readonly kind: "failed"; readonly reason: Error };

async function within(reading: Promise<Uint8Array | undefined>, { idle, after }: Watch): Promise<Read> {
  const pause = Promise.withResolvers<Read>();
  const endPause = after(idle, () => {
    pause.resolve({ kind: "failed", reason: new Error(`the origin's body paused for ${idle} ms`) });
  });
  const read = reading.then(
    (bytes): Read => (bytes === undefined ? { kind: "end" } : { kind: "bytes", bytes }),
    (error: unknown): Read => ({ kind: "failed", reason: error instanceof Error ? error : new Error(String(error)) }),
  );
  const result = await Promise.race([read, pause.promise]);
  endPause();
  return result;
}
