// Large bodies at the edge take bounded memory, however slowly clients read and however they leave.

import { describe, expect, it } from "vitest";
import { epochMillis, MiB, millis } from "../../../config/runtime/units.ts";
import {
  BODY_MEMORY_BYTES,
  collecting,
  MemoryPool,
  RESERVATION_MILLIS,
  sending,
} from "../../../edge/body/memory-pool.ts";
import type { ByteSource } from "../../../edge/body/source.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";

function isolate() {
  const state = { time: 0, held: 0, running: 0 };
  const reservations = new MemoryPool(BODY_MEMORY_BYTES, millis(RESERVATION_MILLIS), (bytes) => {
    state.held += bytes;
  });
  const now = () => epochMillis(state.time);
  const waitUntil = (work: Promise<unknown>) => {
    state.running += 1;
    void work.then(() => state.running--);
  };
  const send = (bytes: Uint8Array) =>
    reservations.hasRoom(bytes, now())
      ? sending(reservations.reserveFor(bytes, { rest: bytes }, { now, waitUntil }), bytes.length)
      : undefined;
  const collect = (length: number, source: ByteSource) => {
    const [bytes, collected] = [new Uint8Array(length), [] as number[][]];
    return {
      collected,
      ...collecting(source, reservations.reserveFor(bytes, bytes, { now, waitUntil }), (all) =>
        collected.push([...all]),
      ),
    };
  };
  return { state, send, collect };
}

const piecesOf = (...pieces: (number[] | Error)[]): ByteSource => ({
  async read() {
    const piece = pieces.shift();
    if (piece instanceof Error) throw piece;
    return piece && Uint8Array.from(piece);
  },
  cancel: () => undefined,
});

describe("a body that is sent from memory", () => {
  it("arrives in pieces that do not keep the whole, and returns its memory with the last", async () => {
    const { send, state } = isolate();
    const bytes = Uint8Array.from({ length: 200_000 }, (_, at) => at % 251);
    const source = send(bytes) as ByteSource;
    const pieces: Uint8Array[] = [];
    for (let piece = await source.read(); piece !== undefined; piece = await source.read()) pieces.push(piece);
    expect(Buffer.concat(pieces).equals(bytes)).toBe(true);
    expect(Math.max(...pieces.map(({ buffer }) => buffer.byteLength))).toBe(EDGE_LIMITS.bodyReadBytes);
    expect(state).toMatchObject({ held: 0, running: 0 });
  });

  it("counts once for any number of clients, while other bodies are refused at the limit", () => {
    const { send, state } = isolate();
    const popular = new Uint8Array(MiB);
    const first = send(popular);
    const others = Array.from({ length: 100 }, () => send(new Uint8Array(MiB))).filter((one) => one !== undefined);
    const later = Array.from({ length: 1_000 }, () => send(popular) as ByteSource);
    expect([others.length + 1, state.held]).toEqual([BODY_MEMORY_BYTES / MiB, BODY_MEMORY_BYTES]);
    for (const source of [first, ...others, ...later]) source?.cancel();
    expect(state.held).toBe(0);
  });

  it("loses its memory and fails if its client reads nothing, but not if it reads slowly", async () => {
    const { send, state } = isolate();
    const [slow, stalled] = [send(new Uint8Array(MiB)), send(new Uint8Array(MiB))];
    for (let round = 0; round < 4; round++) {
      state.time += RESERVATION_MILLIS - 1;
      send(new Uint8Array(1))?.cancel();
      await slow?.read();
    }
    expect(state.held).toBe(MiB);
    await expect(stalled?.read()).rejects.toThrow("read nothing");
  });
});

describe("a body that is collected", () => {
  it("is retained with its last byte", async () => {
    const { collect, state } = isolate();
    const { read, collected } = collect(3, piecesOf([1], [2, 3]));
    await read();
    expect(collected).toEqual([]);
    await read();
    expect([collected, state.held]).toEqual([[[1, 2, 3]], 0]);
  });

  it.each([
    ["ends early", [[1]]],
    ["is too long", [[1], [2, 3, 4]]],
    ["fails", [[1], new Error("lost")]],
  ])("is not retained if it %s", async (_what, pieces) => {
    const { collect, state } = isolate();
    const { read, collected } = collect(3, piecesOf(...pieces));
    await read();
    await Promise.allSettled([read()]);
    expect([collected, state.held]).toEqual([[], 0]);
  });

  it("still reaches a client that has paused for too long", async () => {
    const { collect, send, state } = isolate();
    const { read, collected } = collect(2, piecesOf([1], [2]));
    await read();
    state.time += RESERVATION_MILLIS;
    send(new Uint8Array(1))?.cancel();
    expect([state.held, await read(), collected]).toEqual([0, Uint8Array.of(2), []]);
  });
});

describe("a reservation", () => {
  const START = epochMillis(1_000_000);

  function begin() {
    let counted = 0;
    const memory = new MemoryPool(100, millis(1_000), (size) => {
      counted += size;
    });
    return { memory, counted: () => counted };
  }

  it("that does not fit is refused, until others have ended or shrunk", () => {
    const { memory, counted } = begin();
    const first = memory.reserve(60, START);
    expect(memory.reserve(41, START)).toBeUndefined();
    expect(memory.reserve(40, START)).toBeDefined();
    first?.shrink(10);
    expect(memory.reserve(51, START)).toBeUndefined();
    expect(counted()).toBe(50);
    first?.end();
    first?.end();
    expect(counted()).toBe(40);
  });

  it("that nobody ends expires", () => {
    const { memory, counted } = begin();
    const expired = memory.reserve(100, START);
    expect(memory.reserve(1, epochMillis(START + 999))).toBeUndefined();
    expect(memory.reserve(1, epochMillis(START + 1_000))).toBeDefined();
    expired?.shrink(10);
    expect(counted()).toBe(1);
  });
});
