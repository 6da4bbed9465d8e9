// Watches a client's upload to an origin: whether it is in progress, complete, aborted or too slow. The client
// determines its speed, so the origin must not be blamed for it, and a long upload in progress does not make the origin
// slow. Only its beginning is buffered. An upload of known length keeps it: workerd sends any other stream in chunks,
// which some servers refuse.

import { LIMITS } from "../config/limits.ts";
import type { After } from "../config/runtime/timers.ts";
import { epochMillis, millis } from "../config/runtime/units.ts";
import { Pace } from "./pace.ts";
import type { Gathering, UploadState } from "./ports.ts";

export interface WatchedUpload {
  readonly body: ReadableStream<Uint8Array>;
  state(): UploadState;
}

export interface UploadWatch {
  /** The value of that field, if the client sent one. */
  readonly contentLength: string | null;
  /** Aborts the exchange with the origin. It is called when the client falls below `LEAST_RATE`. */
  stop(): void;
  readonly after: After;
}

/** `source`, watched. */
export function watchUpload(
  source: ReadableStream<Uint8Array>,
  { contentLength, stop, after }: UploadWatch,
): WatchedUpload {
  const length = contentLength !== null && /^[0-9]{1,15}$/.test(contentLength) ? Number(contentLength) : undefined;
  const reader = source.getReader();
  const pace = new Pace();
  let state: UploadState = { kind: "moving", movedAt: epochMillis(Date.now()) };
  let waitingSince: number | undefined;
  let received = 0;
  const breakOff = (controller: ReadableStreamDefaultController<Uint8Array>, reason: unknown) => {
    if (state.kind === "too-slow") return;
    state = { kind: "broken" };
    controller.error(reason);
  };
  const cutOff = (controller: ReadableStreamDefaultController<Uint8Array>) => {
    const reason = new Error("the upload came too slowly");
    state = { kind: "too-slow" };
    controller.error(reason);
    stop();
    // It may have failed already, and then cannot be cancelled.
    reader.cancel(reason).catch(() => undefined);
  };
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const since = Date.now();
        waitingSince = since;
        const cancelTimer = after(pace.left, () => cutOff(controller));
        try {
          const { done, value } = await reader.read();
          if (state.kind === "too-slow") return;
          if (!done && value !== undefined) {
            received += value.byteLength;
            state = { kind: "moving", movedAt: epochMillis(Date.now()) };
            if (pace.add(millis(Date.now() - since), value.byteLength) === "too-slow") cutOff(controller);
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
        await reader.cancel(reason);
      },
    },
    { highWaterMark: 0 },
  );
  // Time spent waiting for the client does not count against the origin. The minimum rate limits it.
  const stateNow = (): UploadState =>
    state.kind === "moving" && waitingSince !== undefined
      ? { kind: "moving", movedAt: epochMillis(Date.now()) }
      : state;
  return { body: length === undefined ? body : body.pipeThrough(new FixedLengthStream(length)), state: stateNow };
}

// Reads the beginning of an upload before it takes a turn at its origin, so that a slow client occupies none. Small
// chunks are joined into one, because thousands of them would cost many times their bytes. Limited by
// `LIMITS.uploadHeadBytes`.

/** Reads the beginning of `source`. The resulting body is complete, with the beginning as one chunk. */
export function gatherUpload(source: ReadableStream<Uint8Array>): Gathering<ReadableStream<Uint8Array>> {
  const reader = source.getReader();
  let head = new Uint8Array(1024);
  let size = 0;
  const add = (piece: Uint8Array) => {
    if (size + piece.byteLength > head.byteLength) {
      const larger = new Uint8Array(Math.max(size + piece.byteLength, 2 * head.byteLength));
      larger.set(head.subarray(0, size));
      head = larger;
    }
    head.set(piece, size);
    size += piece.byteLength;
  };
  const gather = async () => {
    try {
      while (size < LIMITS.uploadHeadBytes) {
        const { done, value } = await reader.read();
        if (done) break;
        add(value);
      }
    } catch {
      return undefined;
    }
    return new ReadableStream<Uint8Array>(
      {
        async pull(controller) {
          if (size > 0) {
            controller.enqueue(head.slice(0, size));
            head = new Uint8Array(0);
            size = 0;
            return;
          }
          const { done, value } = await reader.read();
          if (done) controller.close();
          else controller.enqueue(value);
        },
        cancel: (reason) => reader.cancel(reason),
      },
      { highWaterMark: 0 },
    );
  };
  const cancel = () => void reader.cancel(new Error("the upload was given up")).catch(() => undefined);
  return { body: gather(), cancel };
}
