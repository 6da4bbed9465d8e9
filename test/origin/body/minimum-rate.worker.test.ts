// The minimum rate of a body, and slower bodies: uploads to an origin, and responses to a reader.

import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { millis } from "../../../config/runtime/units.ts";
import { watchBody } from "../../../origin/body/body.worker.ts";
import { MinimumRate } from "../../../origin/body/minimum-rate.ts";
import { watchUpload } from "../../../origin/body/upload.worker.ts";

const rate = { bytes: 100, within: millis(1_000) };

describe("a minimum rate", () => {
  test.each([
    ["all within one wait", [[999, 100]], "in-time"],
    [
      "one byte too few within the time",
      [
        [999, 99],
        [1, 0],
      ],
      "too-slow",
    ],
    [
      "a byte now and then",
      [
        [400, 1],
        [400, 1],
        [400, 1],
      ],
      "too-slow",
    ],
    [
      "just enough, again and again",
      [
        [900, 100],
        [900, 100],
        [900, 100],
      ],
      "in-time",
    ],
    [
      "a burst, and then a pause that is too long",
      [
        [1, 10_000],
        [1_000, 1],
      ],
      "too-slow",
    ],
    [
      "a burst, and then a pause that is not",
      [
        [1, 10_000],
        [999, 1],
      ],
      "in-time",
    ],
    ["small pieces without a pause", Array.from({ length: 5_000 }, () => [0, 1]), "in-time"],
  ] as const)("%s", (_what, pieces, expected) => {
    const minimumRate = new MinimumRate(rate);
    let result = "in-time";
    for (const [waited, bytes] of pieces) if (result === "in-time") result = minimumRate.add(millis(waited), bytes);
    expect(result).toBe(expected);
  });
});

describe("with a clock", () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  /** An upload whose chunks the test sends. */
  function upload() {
    let client: ReadableStreamDefaultController<Uint8Array> | undefined;
    const source = new ReadableStream<Uint8Array>({
      start: (controller) => {
        client = controller;
      },
    });
    const stop = vi.fn();
    const { body, state } = watchUpload(source, { contentLength: null, stop, after });
    const reader = body.getReader();
    return { send: (bytes: number) => client?.enqueue(new Uint8Array(bytes)), state, stop, reader };
  }

  test("an upload that sends an occasional byte is cut off, and its exchange aborted", async () => {
    const { send, state, stop, reader } = upload();
    const start = Date.now();
    while (stop.mock.calls.length === 0 && Date.now() - start < 600_000) {
      const read = reader.read().catch(() => undefined);
      await vi.advanceTimersByTimeAsync(5_000);
      if (stop.mock.calls.length > 0) break;
      send(1);
      await read;
    }
    expect(stop).toHaveBeenCalledOnce();
    expect(Date.now() - start).toBe(LIMITS.minRateMillis);
    expect(state()).toEqual({ kind: "too-slow" });
    await expect(reader.read()).rejects.toThrow("too slowly");
    expect(vi.getTimerCount()).toBe(0);
  });

  test("an upload that stops is cut off without another byte", async () => {
    const { send, state, stop, reader } = upload();
    send(1);
    await reader.read();
    const read = reader.read().catch((error: Error) => error.message);
    await vi.advanceTimersByTimeAsync(LIMITS.minRateMillis);
    expect([stop.mock.calls.length, state().kind, await read]).toEqual([1, "too-slow", "the upload came too slowly"]);
  });

  test("an upload just above the minimum rate continues indefinitely", async () => {
    const { send, stop, reader } = upload();
    for (let piece = 0; piece < 100; piece += 1) {
      const read = reader.read();
      await vi.advanceTimersByTimeAsync(LIMITS.minRateMillis - 1);
      send(LIMITS.minRateBytes);
      await read;
    }
    expect(stop).not.toHaveBeenCalled();
  });

  test("an upload that its origin does not read does not count against the client", async () => {
    const { send, stop, state, reader } = upload();
    for (let piece = 0; piece < 10; piece += 1) {
      send(1);
      await reader.read();
      await vi.advanceTimersByTimeAsync(10 * LIMITS.minRateMillis);
    }
    expect([stop.mock.calls.length, state().kind]).toEqual([0, "moving"]);
  });

  test("time spent waiting for the client does not count against the origin", async () => {
    const { state, reader } = upload();
    void reader.read().catch(() => undefined);
    await vi.advanceTimersByTimeAsync(LIMITS.minRateMillis - 1);
    expect(state()).toEqual({ kind: "moving", movedAt: Date.now() });
  });

  /** A response whose chunks arrive every `every` milliseconds. */
  async function slowResponse(bytes: number, every: number, pieces: number) {
    const source = new ReadableStream({
      type: "bytes",
      async pull(controller: ReadableByteStreamController) {
        await new Promise((resolve) => setTimeout(resolve, every));
        controller.enqueue(new Uint8Array(bytes));
      },
    });
    const stop = vi.fn();
    const drips = vi.fn();
    const watched = watchBody(source.getReader({ mode: "byob" }), {
      idle: millis(30_000),
      length: Number.POSITIVE_INFINITY,
      stop,
      after,
    });
    void watched.dripping.then(drips);
    for (let piece = 0; piece < pieces; piece += 1) {
      const read = watched.body.read();
      await vi.advanceTimersByTimeAsync(every);
      await read;
    }
    return { drips: drips.mock.calls.length, stops: stop.mock.calls.length };
  }

  test("a response below the minimum rate is reported once, and continues", async () => {
    expect(await slowResponse(1, 5_000, 5)).toEqual({ drips: 0, stops: 0 });
    expect(await slowResponse(1, 5_000, 100)).toEqual({ drips: 1, stops: 0 });
  });

  test("a response just above the minimum rate is not reported", async () => {
    expect(await slowResponse(LIMITS.minRateBytes / 2, LIMITS.minRateMillis / 2 - 1, 100)).toEqual({
      drips: 0,
      stops: 0,
    });
  });
});
