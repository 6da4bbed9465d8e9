// How many segments of a large object are fetched ahead of its reader: enough to use the connection for a fast reader,
// no more than needed for a slow one, and within the limits for one body and for the isolate. These limits never
// truncate a body.

import { describe, expect, test } from "vitest";
import { once } from "../../../edge/body/body-parts.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { assemble, type OpenedSegment, SEGMENTS_AHEAD, SegmentError } from "../../../edge/segments/assemble.ts";
import { SEGMENT_BYTES } from "../../../edge/segments/segments.ts";
import type { SegmentSet } from "../../../edge/tier/wire.ts";

const SIZE = SEGMENT_BYTES;
const MAX = SEGMENTS_AHEAD;
const setOf = (count: number): SegmentSet => ({ total: count * SIZE, size: SIZE, etag: '"1"', variant: "", tags: [] });
const FAILED = { kind: "failure", status: 503, code: "queue-full", detail: "", proxyError: "" } as const;

/** A source whose segments arrive when the test says so. */
class Line {
  readonly requests: { index: number; need: "now" | "ahead"; come: () => void; fail: () => void }[] = [];
  readonly came = new Set<number>();
  open = (index: number, need: "now" | "ahead"): Promise<OpenedSegment> =>
    new Promise((resolve, reject) => {
      const come = () => {
        this.came.add(index);
        resolve({ source: once(new Uint8Array(SIZE)), isStored: false });
      };
      this.requests.push({ index, need, come, fail: () => reject(new SegmentError(FAILED)) });
    });
  /** Delivers all requested segments. */
  comeAll(): void {
    for (const { index, come } of this.requests) if (!this.came.has(index)) come();
  }
  get ahead(): number {
    return this.requests.length;
  }
}

const settle = () => new Promise((resolve) => setImmediate(resolve));
const bodyOf = (line: Line, count: number) =>
  assemble(setOf(count), { first: 0, last: count * SIZE - 1 }, line.open, () => undefined);
const farBodyOf = (line: Line, count: number) =>
  assemble(setOf(count), { first: 0, last: count * SIZE - 1 }, line.open, () => undefined, "full-window");

/** Reads a segment that arrives only while the reader waits for it. */
async function waitFor(body: ReturnType<typeof bodyOf>, line: Line, index: number): Promise<void> {
  const read = body.read();
  await settle();
  line.requests.findLast((request) => request.index === index)?.come();
  expect((await read)?.byteLength).toBe(SIZE);
}

describe("segments are requested", () => {
  test("one ahead of a slow reader, however long it reads", async () => {
    const line = new Line();
    const body = bodyOf(line, 50);
    await waitFor(body, line, 0);
    for (let index = 1; index < 20; index += 1) {
      line.comeAll();
      await settle();
      expect((await body.read())?.byteLength).toBe(SIZE);
      expect(line.ahead).toBeLessThanOrEqual(index + 2);
    }
    body.cancel();
  });

  test("twice as many ahead each time the reader had to wait, up to a limit", async () => {
    const line = new Line();
    const body = bodyOf(line, 100);
    const ahead: number[] = [];
    for (let index = 0; index < 8; index += 1) {
      await waitFor(body, line, index);
      ahead.push(line.ahead - index - 1);
    }
    expect(ahead).toEqual([1, 2, MAX, MAX, MAX, MAX, MAX, MAX]);
    body.cancel();
  });

  test("with the first if they are far away, and then ever fewer for a slow reader", async () => {
    const line = new Line();
    const body = farBodyOf(line, 50);
    await waitFor(body, line, 0);
    expect(line.requests.map(({ need }) => need)).toEqual(["now", "now", "ahead", "ahead", "ahead"]);
    for (let index = 1; index < 10; index += 1) {
      line.comeAll();
      await settle();
      await body.read();
    }
    expect(line.ahead).toBe(10 + 1);
    body.cancel();
  });

  test("only within the range if they are far away, and within the common limit for a crowd", async () => {
    const [small, crowd] = [new Line(), new Line()];
    const bodies = [farBodyOf(small, 1), ...Array.from({ length: 100 }, () => farBodyOf(crowd, 50))];
    for (const body of bodies) void body.read();
    await settle();
    expect(small.ahead).toBe(1);
    expect(crowd.requests.filter(({ need }) => need === "ahead")).toHaveLength(Math.floor(flightMemory.share / SIZE));
    for (const body of bodies) body.cancel();
  });

  test("no further ahead while the reader pauses", async () => {
    const line = new Line();
    const body = bodyOf(line, 100);
    for (let index = 0; index < 8; index += 1) await waitFor(body, line, index);
    const aheadBefore = line.ahead;
    for (let round = 0; round < 20; round += 1) {
      line.comeAll();
      await settle();
    }
    expect(line.ahead).toBe(aheadBefore);
    body.cancel();
  });

  test("up to a common limit for all bodies of an isolate, which released capacity returns to", async () => {
    const lines = Array.from({ length: 12 }, () => new Line());
    const bodies = lines.map((line) => bodyOf(line, 100));
    const ahead = () => lines.reduce((sum, line) => sum + line.ahead - line.came.size, 0);
    for (let index = 0; index < 12; index += 1) {
      for (const [which, body] of bodies.entries()) await waitFor(body, lines[which] as Line, index);
    }
    expect(ahead()).toBeLessThanOrEqual(flightMemory.share / SIZE + lines.length);
    for (const body of bodies) body.cancel();
    const line = new Line();
    const body = bodyOf(line, 100);
    for (let index = 0; index < 12; index += 1) await waitFor(body, line, index);
    expect(line.ahead - 12).toBe(MAX);
    body.cancel();
  });

  test("far ahead with the mark that no reader waits, for the origin's limiter", async () => {
    const line = new Line();
    const body = bodyOf(line, 100);
    for (let index = 0; index < 8; index += 1) await waitFor(body, line, index);
    expect(line.requests.slice(0, 2).map(({ need }) => need)).toEqual(["now", "now"]);
    expect(line.requests.at(-1)?.need).toBe("ahead");
    body.cancel();
  });
});

test("stored segments are read in large chunks after the first, by as many bodies as have memory for that", async () => {
  /** A body at its second segment, and the chunk sizes that it has requested. */
  async function begun() {
    const sizes: (number | undefined)[] = [];
    const read = async (max?: number) => {
      sizes.push(max);
      return new Uint8Array(4);
    };
    const open = async () => ({ source: { read, cancel: () => undefined }, isStored: true });
    const body = assemble({ ...setOf(1), size: 4, total: 12 }, { first: 0, last: 11 }, open, () => undefined);
    await body.read();
    await body.read();
    return { body, sizes };
  }
  const large = EDGE_LIMITS.segmentReadBytes;
  const held = [];
  for (let count = 0; count < flightMemory.share / 2 / large; count += 1) held.push(await begun());
  for (const { sizes } of held) expect(sizes).toEqual([undefined, large]);
  const oneMore = await begun();
  expect(oneMore.sizes).toEqual([undefined, undefined]);
  for (const { body } of [...held, oneMore]) body.cancel();
  const later = await begun();
  expect(later.sizes).toEqual([undefined, large]);
  later.body.cancel();
});

test("sent bytes are counted by their source, exactly as many as the reader took", async () => {
  const counted: unknown[] = [];
  const open = async (index: number): Promise<OpenedSegment> => ({
    source: once(new Uint8Array(SIZE)),
    isStored: index === 1,
  });
  const body = assemble(setOf(4), { first: 10, last: 3 * SIZE + 4 }, open, (given) => counted.push({ ...given }));
  for (let chunk = await body.read(); chunk !== undefined; chunk = await body.read());
  const left = assemble(setOf(4), { first: 0, last: 4 * SIZE - 1 }, open, (given) => counted.push({ ...given }));
  await left.read();
  left.cancel();
  expect(counted).toEqual([
    { stored: SIZE, fetched: SIZE - 10 + SIZE + 5 },
    { stored: 0, fetched: SIZE },
  ]);
});

describe("an unavailable segment", () => {
  test("is requested again when it is needed, if only its read-ahead request failed", async () => {
    const line = new Line();
    const body = bodyOf(line, 100);
    for (let index = 0; index < 6; index += 1) await waitFor(body, line, index);
    const failing = line.requests.findLast(({ need }) => need === "ahead");
    if (failing === undefined) throw new Error("nothing was asked for ahead");
    failing.fail();
    for (let index = 6; index < failing.index; index += 1) await waitFor(body, line, index);
    const read = body.read();
    await settle();
    const again = line.requests.filter(({ index }) => index === failing.index);
    expect(again.map(({ need }) => need)).toEqual(["ahead", "now"]);
    again[1]?.come();
    expect((await read)?.byteLength).toBe(SIZE);
    body.cancel();
  });

  test("fails the response at once if it is the first, and otherwise after the second attempt", async () => {
    const line = new Line();
    const read = bodyOf(line, 3).read();
    line.requests[0]?.fail();
    await expect(read).rejects.toThrow(SegmentError);
    const later = new Line();
    const begun = bodyOf(later, 3);
    await waitFor(begun, later, 0);
    const broken = begun.read();
    later.requests[1]?.fail();
    await settle();
    later.requests[2]?.fail();
    await expect(broken).rejects.toThrow(SegmentError);
    expect(later.requests.map(({ index }) => index)).toEqual([0, 1, 1]);
  });
});

describe("a segment that breaks off", () => {
  const bytes = Uint8Array.from({ length: 2 * SIZE }, (_, index) => index % 251);
  /** Each of the first `times` attempts at the second segment breaks off, each a little earlier. */
  function breaking(times: number) {
    let attempts = 0;
    return async (index: number): Promise<OpenedSegment> => {
      const whole = bytes.subarray(index * SIZE, (index + 1) * SIZE);
      attempts += index;
      const breaks = index === 1 && attempts <= times;
      return { source: once(breaks ? whole.subarray(0, 1_000 - attempts) : whole), isStored: true };
    };
  }
  async function read(times: number): Promise<Buffer> {
    const body = assemble(setOf(2), { first: 7, last: 2 * SIZE - 3 }, breaking(times), () => undefined);
    const chunks: Uint8Array[] = [];
    for (let chunk = await body.read(); chunk !== undefined; chunk = await body.read()) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  test("is requested again, and the body continues at the next byte", async () => {
    expect(Buffer.compare(await read(1), bytes.subarray(7, 2 * SIZE - 2))).toBe(0);
  });

  test("fails the body the second time", async () => {
    await expect(read(2)).rejects.toThrow("ended before its last byte");
  });
});
