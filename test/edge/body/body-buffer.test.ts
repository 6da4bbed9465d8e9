// A body with several readers: each gets all of it in order, or an error. Memory stays bounded for any size of chunks
// and any speed of the readers.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  BODY_READER_BYTES,
  BodyBuffer,
  SMALL_CHUNK_BYTES,
  THROTTLED_FLIGHT_BYTES,
} from "../../../edge/body/body-buffer.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import type { ByteSource } from "../../../edge/body/source.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";

const { hold } = flightMemory;

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

/** Live memory in bytes, including buffers. */
function live(): number {
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (bytes: Uint8Array | undefined): string | undefined => bytes && new TextDecoder().decode(bytes);

/** What a reader receives until the end. An error is the last element. */
async function allOf(source: ByteSource): Promise<string> {
  let text = "";
  for (let piece = await source.read(); piece !== undefined; piece = await source.read()) text += textOf(piece);
  return text;
}

/** Whether a promise is still pending after everything that is ready has run. */
async function isWaiting(promise: Promise<unknown>): Promise<boolean> {
  let isSettled = false;
  const settled = () => {
    isSettled = true;
  };
  promise.then(settled, settled);
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
  return !isSettled;
}

describe("a buffer that keeps the whole body", () => {
  test("gives each reader the whole body, whenever it attaches before the end of the flight", async () => {
    const buffer = new BodyBuffer("whole", hold);
    const early = buffer.read();
    buffer.write(bytesOf("ab"));
    expect(textOf(await early.read())).toBe("ab");
    const late = buffer.read();
    buffer.write(bytesOf("cd"));
    buffer.end();
    expect(await allOf(early)).toBe("cd");
    expect(await allOf(late)).toBe("abcd");
    expect(textOf(buffer.bytes())).toBe("abcd");
    buffer.release();
  });

  test("returns the received bytes at once, and makes readers wait for the rest", async () => {
    const buffer = new BodyBuffer("whole", hold);
    const reader = buffer.read();
    const first = reader.read();
    expect(await isWaiting(first)).toBe(true);
    buffer.write(bytesOf("a"));
    expect(textOf(await first)).toBe("a");
    buffer.write(bytesOf("b"));
    expect(textOf(await reader.read())).toBe("b");
    buffer.break(new Error("over"));
    buffer.release();
  });

  test("passes on the error of a body that failed", async () => {
    const buffer = new BodyBuffer("whole", hold);
    const reader = buffer.read();
    buffer.write(bytesOf("ab"));
    buffer.break(new Error("cut"));
    expect(textOf(await reader.read())).toBe("ab");
    await expect(reader.read()).rejects.toThrow("cut");
    expect(buffer.whole).toBe(false);
    expect(buffer.joinable).toBe(false);
    expect(() => buffer.read()).toThrow();
    expect(() => buffer.bytes()).toThrow("only a whole body");
    buffer.release();
  });

  test("is throttled by its readers and accepts no new readers once it is larger than an entry", async () => {
    const buffer = new BodyBuffer("whole", hold);
    const reader = buffer.read();
    const chunk = new Uint8Array(EDGE_LIMITS.entryBytes / 4);
    for (let count = 0; count < 5; count += 1) buffer.write(chunk);
    expect(buffer.room()).toBeDefined();
    for (let count = 0; count < 5; count += 1) await reader.read();
    expect(buffer.joinable).toBe(false);
    expect(buffer.whole).toBe(false);
    buffer.break(new Error("over"));
  });

  test("passes its memory to the entry, where current readers continue", async () => {
    const buffer = new BodyBuffer("whole", hold);
    const reader = buffer.read();
    for (const text of ["ab", "cd", "ef"]) buffer.write(bytesOf(text));
    buffer.end();
    const held = flightMemory.held;
    const body = buffer.bytes();
    expect(flightMemory.held).toBeLessThan(held);
    const piece = await reader.read();
    expect(piece?.buffer).toBe(body.buffer);
    expect(textOf(piece)).toBe("abcdef");
    buffer.release();
  });
});

describe("a throttled buffer", () => {
  test("waits for its readers once it holds more than its limit, and continues when they have caught up", async () => {
    const buffer = new BodyBuffer("unread", hold);
    const reader = buffer.read();
    const chunk = new Uint8Array(THROTTLED_FLIGHT_BYTES);
    buffer.write(chunk);
    expect(buffer.room()).toBeUndefined();
    buffer.write(chunk);
    const room = buffer.room() ?? expect.unreachable();
    await reader.read();
    // The first chunk is being sent, and so in memory, until the reader requests the next one.
    expect(await isWaiting(room)).toBe(true);
    await reader.read();
    expect(await isWaiting(room)).toBe(false);
    reader.cancel();
    expect(buffer.abandoned).toBe(true);
  });

  test("cuts off a reader that delays others, with an error", async () => {
    const buffer = new BodyBuffer("unread", hold);
    const [slow, fast] = [buffer.read(), buffer.read()];
    const chunk = new Uint8Array(SMALL_CHUNK_BYTES);
    for (let count = 0; count < 3; count += 1) buffer.write(chunk);
    for (let count = 0; count < 2; count += 1) await fast.read();
    buffer.cutStalled();
    await expect(slow.read()).rejects.toThrow("cut off");
    expect(textOf(await fast.read())?.length).toBe(chunk.byteLength);
    fast.cancel();
  });

  test("cuts off a reader that delays others within one chunk, as happens while memory is short", async () => {
    const buffer = new BodyBuffer("unread", hold);
    const [slow, fast] = [buffer.read(), buffer.read()];
    buffer.write(bytesOf("ab"));
    for (const reader of [slow, fast]) await reader.read();
    const next = fast.read();
    buffer.cutStalled();
    await expect(slow.read()).rejects.toThrow("cut off");
    buffer.write(bytesOf("cd"));
    expect(textOf(await next)).toBe("cd");
    fast.cancel();
  });

  test("cuts off no reader if all are at the same place", async () => {
    const buffer = new BodyBuffer("unread", hold);
    const readers = [buffer.read(), buffer.read()];
    buffer.write(bytesOf("ab"));
    buffer.cutStalled();
    for (const reader of readers) expect(textOf(await reader.read())).toBe("ab");
    for (const reader of readers) reader.cancel();
  });

  test("holds no bytes while its only reader waits for more", async () => {
    const before = flightMemory.held;
    const buffer = new BodyBuffer("unread", hold);
    const reader = buffer.read();
    let next = reader.read();
    for (let count = 0; count < 100; count += 1) {
      buffer.write(bytesOf("a"));
      expect(textOf(await next)).toBe("a");
      next = reader.read();
      expect(flightMemory.held - before).toBe(BODY_READER_BYTES);
    }
    reader.cancel();
    expect(flightMemory.held).toBe(before);
    await expect(next).rejects.toThrow();
  });
});

describe("chunks of any size", () => {
  const sizes = fc.array(fc.oneof(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 4_000, max: 70_000 })), {
    minLength: 1,
    maxLength: 40,
  });

  test("make no difference to what readers and the store get", () => {
    return fc.assert(
      fc.property(sizes, fc.array(fc.nat(60), { maxLength: 4 }), async (lengths, attachAfter) => {
        const buffer = new BodyBuffer("whole", hold);
        const whole: number[] = [];
        const readers: ByteSource[] = [buffer.read()];
        for (const [index, length] of lengths.entries()) {
          const chunk = Uint8Array.from({ length }, (_, at) => (index * 31 + at) % 251);
          whole.push(...chunk);
          buffer.write(chunk);
          if (attachAfter.includes(index)) readers.push(buffer.read());
          if (index % 3 === 0) readers.push(await halfRead(buffer));
        }
        buffer.end();
        const expected = Uint8Array.from(whole);
        expect(Buffer.compare(buffer.bytes(), expected)).toBe(0);
        for (const reader of readers) expect(Buffer.compare(await bytesFrom(reader), expected)).toBe(0);
        buffer.release();
      }),
      { numRuns: 60 },
    );
  });

  test.each([1, 7, 100, 3_000, 5_000, 65_536])("take at most twice their content: %i bytes each", (length) => {
    const before = flightMemory.held;
    const buffer = new BodyBuffer("whole", hold);
    const total = 1_000_000;
    for (let sent = 0; sent < total; sent += length) buffer.write(new Uint8Array(length));
    expect(flightMemory.held - before).toBeGreaterThanOrEqual(total);
    expect(flightMemory.held - before).toBeLessThanOrEqual(2 * (total + length));
    buffer.break(new Error("over"));
    buffer.release();
    expect(flightMemory.held).toBe(before);
  });

  test("of one byte use as much memory as is counted, not hundreds of bytes each", () => {
    const before = live();
    const buffer = new BodyBuffer("whole", hold);
    const total = 100_000;
    for (let sent = 0; sent < total; sent += 1) buffer.write(new Uint8Array(1));
    // With one chunk for each, it would take 23 MB.
    expect(live() - before).toBeLessThan(20 * total);
    buffer.end();
    expect(buffer.bytes().byteLength).toBe(total);
    buffer.release();
  });

  test("that are parts of larger buffers do not keep these in memory", () => {
    const buffer = new BodyBuffer("whole", hold);
    const [reader] = [buffer.read()];
    buffer.write(new Uint8Array(65_536).subarray(0, 5_000));
    buffer.write(new Uint8Array(65_536).subarray(0, 5_000));
    buffer.end();
    return reader.read().then((piece) => {
      expect(piece?.buffer.byteLength).toBeLessThanOrEqual(10_000);
      buffer.release();
    });
  });
});

/** A reader that gets its first chunk again, so that there are readers at many positions. */
async function halfRead(buffer: BodyBuffer): Promise<ByteSource> {
  const reader = buffer.read();
  let first = await reader.read();
  return {
    read: async () => {
      const piece = first ?? (await reader.read());
      first = undefined;
      return piece;
    },
    cancel: () => reader.cancel(),
  };
}

async function bytesFrom(source: ByteSource): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for (let piece = await source.read(); piece !== undefined; piece = await source.read()) pieces.push(piece);
  return Buffer.concat(pieces);
}
