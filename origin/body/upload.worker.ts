// Watches a client's upload to an origin: whether it is in progress, complete, aborted or too slow. The client
// determines the upload's speed, so the origin must not be blamed for it, and a long upload in progress does not make
// the origin slow. Only the upload's beginning is buffered. A known length is preserved: workerd sends any other stream
// with chunked encoding, which some servers refuse. Invariant: an upload that breaks off is broken for the origin too.

import { LIMITS } from "../../config/limits.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { epochMillis, millis } from "../../config/runtime/units.ts";
import type { UploadBuffering, UploadState } from "../ports.ts";
import { MinimumRate } from "./minimum-rate.ts";
import { type ReadAhead, type ReadTimeout, readAhead } from "./read-ahead.ts";

export interface UploadWatch {
  /** The value of `Content-Length`, if the client sent one. */
  readonly contentLength: string | null;
  /** Aborts the exchange with the origin. Called when the upload breaks off, or falls below `MIN_RATE`. */
  stop(): void;
  readonly after: After;
}

const announcedLength = (contentLength: string | null | undefined): number | undefined =>
  /^[0-9]{1,15}$/.test(contentLength ?? "") ? Number(contentLength) : undefined;

/** Wraps `source` in a stream whose progress is watched. */
export function watchUpload(source: ReadableStream<Uint8Array>, { contentLength, stop, after }: UploadWatch) {
  const length = announcedLength(contentLength);
  const reader = source.getReader();
  const minimumRate = new MinimumRate();
  let state: UploadState = { kind: "moving", movedAt: epochMillis(Date.now()) };
  let waitingSince: number | undefined;
  let received = 0;
  /** Whether the receiver, such as a team's hook, wants no more of the upload. It may still want a response. */
  let isCancelled = false;
  const breakOff = (controller: ReadableStreamDefaultController<Uint8Array>, reason: unknown) => {
    if (state.kind === "too-slow") return;
    state = { kind: "broken" };
    // Abort first. workerd ends a failed stream with the last chunk, so the origin would take a part for the whole.
    // An announced length is no protection, because a hook that transforms the body sends it in chunks.
    if (!isCancelled) stop();
    controller.error(reason);
  };
  const cutOff = (controller: ReadableStreamDefaultController<Uint8Array>) => {
    const reason = new Error("the upload came too slowly");
    state = { kind: "too-slow" };
    controller.error(reason);
    stop();
    // The source may have failed already, and then cannot be cancelled.
    reader.cancel(reason).catch(() => undefined);
  };
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const since = Date.now();
        waitingSince = since;
        const cancelTimer = after(minimumRate.left, () => cutOff(controller));
        try {
          const { done, value } = await reader.read();
          if (state.kind === "too-slow") return;
          if (!done && value !== undefined) {
            received += value.byteLength;
            state = { kind: "moving", movedAt: epochMillis(Date.now()) };
            if (minimumRate.add(millis(Date.now() - since), value.byteLength) === "too-slow") cutOff(controller);
            else controller.enqueue(value);
          } else if (length !== undefined && received !== length) {
            breakOff(controller, new Error(`the upload ended after ${received} of ${length} bytes`));
          } else {
            state = { kind: "sent", movedAt: epochMillis(Date.now()) };
            controller.close();
          }
        } catch (error) {
          breakOff(controller, error);
        } finally {
          cancelTimer();
          waitingSince = undefined;
        }
      },
      async cancel(reason) {
        isCancelled = true;
        await reader.cancel(reason);
      },
    },
    { highWaterMark: 0 },
  );
  // Time spent waiting for the client does not count against the origin. The minimum rate limits that time.
  const stateNow = (): UploadState =>
    state.kind === "moving" && waitingSince !== undefined
      ? { kind: "moving", movedAt: epochMillis(Date.now()) }
      : state;
  return { body: length === undefined ? body : body.pipeThrough(new FixedLengthStream(length)), state: stateNow };
}

/**
 * Passes `source` on, and calls `abort` before it reports that the upload has broken off. Without an abort, workerd
 * would end the request properly. `source` stays unlocked until the first read.
 */
export function abortingIfBroken(source: ReadableStream<Uint8Array>, abort: () => void): ReadableStream<Uint8Array> {
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
    reader ??= source.getReader();
    const { done, value } = await reader.read().catch((cause: unknown) => {
      abort();
      throw cause;
    });
    if (done) controller.close();
    else controller.enqueue(value);
  };
  const cancel = (reason: unknown) => (reader ?? source).cancel(reason);
  return new ReadableStream({ pull, cancel }, { highWaterMark: 0 });
}

/**
 * Reads the first `LIMITS.uploadHeadBytes` of an upload before the request takes a slot at its origin, so that a slow
 * client occupies no slot. The resulting body is complete, with the beginning as one chunk.
 */
export function gatherUpload(
  source: ReadableStream<Uint8Array>,
  contentLength?: string,
): UploadBuffering<ReadableStream<Uint8Array>> {
  const reader = source.getReader();
  const ahead = readUploadAhead(reader, LIMITS.uploadHeadBytes - 1);
  const length = announcedLength(contentLength) ?? 0;
  // When a client leaves, its stream can end properly at a shard, just before the request is cancelled.
  const isBroken = ({ stoppedBy, bytes }: Omit<ReadAhead, "taken">): boolean =>
    stoppedBy === "failure" || (stoppedBy === "end" && bytes.byteLength < length);
  return {
    body: ahead.then((read) => (isBroken(read) ? undefined : read.rejoined())),
    cancel: () => void reader.cancel(new Error("the upload was given up")).catch(() => undefined),
  };
}

/** `readAhead` for a client's stream. `rejoined` returns the stream from its first byte, without empty chunks. */
export async function readUploadAhead(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  max: number,
  timeout?: ReadTimeout,
): Promise<Omit<ReadAhead, "taken"> & { rejoined(): ReadableStream<Uint8Array> }> {
  const read = async (): Promise<Uint8Array | undefined> => (await reader.read()).value;
  const { taken, ...ahead } = await readAhead(read, max, timeout);
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
    let chunk: Uint8Array | undefined;
    do chunk = await (taken.shift() ?? read());
    while (chunk?.byteLength === 0);
    if (chunk === undefined) controller.close();
    else controller.enqueue(chunk);
  };
  const cancel = (reason: unknown) => reader.cancel(reason);
  return { ...ahead, rejoined: () => new ReadableStream({ pull, cancel }, { highWaterMark: 0 }) };
}
