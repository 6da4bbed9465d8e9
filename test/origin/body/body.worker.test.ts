// Supervision of an origin's body while it is read: which side pauses, for how long, and the consequence.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { millis } from "../../../config/runtime/units.ts";
import { ORIGIN_READER_GONE_MILLIS, ORIGIN_READER_REST_MILLIS, watchBody } from "../../../origin/body/body.worker.ts";

// The shell has no port for the clock, so its timers are the platform's own.
beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** An origin whose body never ends. */
const endless = () => watchedWith((controller) => controller.enqueue(new Uint8Array(1_024)));

function watchedWith(pull: (controller: ReadableByteStreamController) => void) {
  const stop = vi.fn();
  const source = new ReadableStream({ type: "bytes", pull });
  const watched = watchBody(source.getReader({ mode: "byob" }), {
    idle: millis(30_000),
    length: Number.POSITIVE_INFINITY,
    stop,
    after,
  });
  const rests = vi.fn();
  void watched.resting.then(rests);
  return { ...watched, reader: watched.body, stop, rests };
}

test("a reader that pauses counts as resting, and can continue", async () => {
  const { reader, rests, stop } = endless();
  await reader.read();
  await vi.advanceTimersByTimeAsync(ORIGIN_READER_REST_MILLIS - 1);
  expect(rests).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(rests).toHaveBeenCalled();
  expect(await reader.read()).toHaveLength(1_024);
  expect(stop).not.toHaveBeenCalled();
});

test("a reader that never returns is cut off, and the exchange is aborted", async () => {
  const { reader, stop, ended } = endless();
  await reader.read();
  await vi.advanceTimersByTimeAsync(ORIGIN_READER_GONE_MILLIS - 1);
  expect(stop).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(stop).toHaveBeenCalledOnce();
  await ended;
  await expect(reader.read()).rejects.toThrow("paused for too long");
});

test("a reader that continues, however slowly, does not count as resting", async () => {
  const { reader, rests, stop } = endless();
  for (let read = 0; read < 200; read += 1) {
    await reader.read();
    await vi.advanceTimersByTimeAsync(ORIGIN_READER_REST_MILLIS - 1);
  }
  expect([rests.mock.calls.length, stop.mock.calls.length]).toEqual([0, 0]);
});

test("a body that is never read is cancelled within the origin's own time limit", async () => {
  const { stop, ended } = endless();
  await vi.advanceTimersByTimeAsync(30_000);
  await ended;
  expect(stop).toHaveBeenCalledOnce();
});

test("a body that is cancelled during a read does not seem complete, and leaves no timer", async () => {
  const { reader, stop } = watchedWith(() => undefined);
  const read = reader.read();
  reader.cancel();
  await expect(read).rejects.toThrow("gave up");
  expect([stop.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
});

test("cancelling a body after its end does not abort the exchange", async () => {
  const { reader, stop } = watchedWith((controller) => {
    controller.close();
    controller.byobRequest?.respond(0);
  });
  expect(await reader.read()).toBeUndefined();
  reader.cancel();
  expect(stop).not.toHaveBeenCalled();
});
