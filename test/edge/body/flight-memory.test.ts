// Flights that need more than their share of the memory: entries are evicted for them, and then no new flight begins.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { sharesOf } from "../../../config/runtime/platform/memory-budget.ts";
import { bytes, KiB, MiB } from "../../../config/runtime/units.ts";
import { BodyBuffer } from "../../../edge/body/body-buffer.ts";
import { FlightMemory, flightMemory, MIN_READ_BYTES, ObjectMemory } from "../../../edge/body/flight-memory.ts";
import { EntryStore } from "../../../edge/store/entries.ts";
import { CONFIG, ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith } from "../shard/steps.ts";

const { hold } = flightMemory;

const SHARES = sharesOf(LIMITS.memoryMiB.default);
const FRESH = { "cache-control": "max-age=60" };

/** Runs `act` while flights hold this many bytes. */
async function whileHeld(byteLength: number, act: () => Promise<void>): Promise<void> {
  flightMemory.hold(byteLength);
  try {
    await act();
  } finally {
    flightMemory.hold(-byteLength);
  }
}

/** A store with 64 entries of about 16 KiB, and the flights that it shares its memory with. */
async function filled() {
  const memory = new FlightMemory();
  const store = new EntryStore(bytes(2 * MiB), () => memory.excess);
  memory.divide({ ...SHARES, entries: bytes(2 * MiB), flights: bytes(1 * MiB) }, () => store.evict());
  const world = new ShardWorld();
  await textOf(await fetchWith(world, "/a", FRESH, "a".repeat(16 * KiB)));
  const [entry] = world.entries.of("shard:weur:0");
  if (entry === undefined) throw new Error("nothing was stored");
  const put = (number: number) =>
    store.put({ shard: "s", key: `${number}`, url: `/${number}`, vary: [], variant: "" }, { ...entry });
  for (let number = 0; number < 64; number += 1) put(number);
  return { memory, store, put };
}

describe("the entries of an isolate", () => {
  test("are not affected by flights within their share", async () => {
    const { memory, store } = await filled();
    const before = store.held;
    memory.hold(1 * MiB);
    expect(store.held).toEqual(before);
  });

  test("are evicted as soon as flights need their memory", async () => {
    const { memory, store, put } = await filled();
    memory.hold(2.5 * MiB);
    expect(store.held.bytes).toBeLessThanOrEqual(0.5 * MiB);
    expect(store.held.items).toBeGreaterThan(20);
    for (let number = 100; number < 200; number += 1) put(number);
    expect(store.held.bytes).toBeLessThanOrEqual(0.5 * MiB);
  });

  test("get their memory back when the flights have ended", async () => {
    const { memory, store, put } = await filled();
    memory.hold(3 * MiB);
    expect([store.held.items, memory.isFull]).toEqual([0, true]);
    memory.hold(-3 * MiB);
    for (let number = 0; number < 64; number += 1) put(number);
    expect([store.held.items, memory.isFull]).toEqual([64, false]);
  });
});

describe("while flights hold all memory", () => {
  const all = SHARES.flights + SHARES.entries;

  test("a request that would have to wait is refused, and a hit is served", async () => {
    const world = new ShardWorld();
    const first = await fetchWith(world, "/a", FRESH, "a");
    expect(await textOf(first)).toBe("a");
    const waiting = world.send("/b");
    const origin = await world.only();
    await whileHeld(all, async () => {
      expect(await textOf(await world.send("/a"))).toBe("a");
      // One that would begin a flight, and one that would join.
      expect([(await world.send("/c")).status, (await world.send("/b")).status]).toEqual([503, 503]);
    });
    origin.respond(200, FRESH, "b");
    expect(await textOf(await waiting)).toBe("b");
  });

  test("a request that bypasses the cache is refused too", async () => {
    const bypass = { ...CONFIG, routes: [{ name: "pages", origin: "shop", mode: "bypass" as const }] };
    const world = new ShardWorld(bypass);
    await whileHeld(all, async () => expect((await world.send("/a")).status).toBe(503));
  });
});

describe("bodies that arrive at the same time", () => {
  test("pause sooner the less memory is free", async () => {
    const buffer = new BodyBuffer("unread", hold);
    const reader = buffer.read();
    buffer.write(new Uint8Array(64 * KiB));
    expect(buffer.room()).toBeUndefined();
    await whileHeld(SHARES.flights + SHARES.entries - MiB, async () => expect(buffer.room()).toBeDefined());
    reader.cancel();
  });

  test.each([10, 100, 400])("never need more than all memory, if clients read nothing: %i", (count) => {
    const before = flightMemory.held;
    const bodies = Array.from({ length: count }, () => {
      const buffer = new BodyBuffer("whole", hold);
      return { buffer, reader: buffer.read() };
    });
    for (let round = 0; round < 128; round += 1) {
      for (const { buffer } of bodies)
        if (buffer.room() === undefined) buffer.write(new Uint8Array(flightMemory.readBytes));
    }
    const max = flightMemory.held - before;
    for (const { buffer, reader } of bodies) {
      reader.cancel();
      buffer.release();
    }
    // When nothing is free, each may still read one of the smallest chunks.
    expect(max).toBeLessThanOrEqual(SHARES.flights + SHARES.entries + count * MIN_READ_BYTES);
    expect(max).toBeGreaterThan((SHARES.flights + SHARES.entries) / 3);
    expect(flightMemory.held).toBe(before);
  });
});

describe("while memory is short", () => {
  /** A world with two requests for the same page, whose origin responds while this much memory is free. */
  async function respondedWith(free: number, status: number) {
    const world = new ShardWorld();
    const responses = [world.send("/a"), world.send("/a")];
    const origin = await world.only();
    const page = "a".repeat(40 * KiB);
    const texts: string[] = [];
    await whileHeld(SHARES.flights + SHARES.entries - flightMemory.held - free, async () => {
      origin.respond(status, status === 200 ? FRESH : {}, page);
      for (const response of responses) void response.then(textOf).then((text) => texts.push(text));
      await world.settle();
    });
    return { texts, expected: [page, page], laterRequests: world.requests.length };
  }

  test.each([512 * KiB, 1])("waiting requests share one response, with %i bytes free", async (free) => {
    const { texts, expected, laterRequests } = await respondedWith(free, 200);
    expect(laterRequests).toBe(0);
    expect(texts).toEqual(expected);
  });

  test.each([512 * KiB, 1])("the origin's error page still arrives, with %i bytes free", async (free) => {
    const { texts, expected } = await respondedWith(free, 500);
    expect(texts).toEqual(expected);
  });
});

test("a body up to the size of an entry is kept within the flights' share, whatever the size of its chunks", () => {
  const buffer = new BodyBuffer("whole", hold);
  // Each small chunk begins a block of its own, so the memory is twice the content.
  for (let sent = 0; sent < 5 * MiB; sent += 64 * KiB) {
    buffer.write(new Uint8Array(100));
    buffer.write(new Uint8Array(64 * KiB));
  }
  buffer.end();
  expect(buffer.whole).toBe(true);
  buffer.release();
});

test("a waiting upload counts with its beginning, which is held until the origin takes it", async () => {
  const world = new ShardWorld();
  const before = flightMemory.held;
  const waiting = world.send("/a", {}, {}, "POST");
  const origin = await world.only();
  expect(flightMemory.held - before).toBeGreaterThan(LIMITS.uploadHeadBytes);
  origin.respond(200, {}, "");
  await textOf(await waiting);
  await world.settle();
  expect(flightMemory.held).toBe(before);
});

test("a waiting request counts until its response begins", async () => {
  const world = new ShardWorld();
  const before = flightMemory.held;
  const waiting = Array.from({ length: 10 }, () => world.send("/a"));
  const origin = await world.only();
  expect(flightMemory.held - before).toBeGreaterThanOrEqual(10 * 10 * KiB);
  origin.respond(200, FRESH, "a");
  for (const response of waiting) await textOf(await response);
  await world.settle();
  expect(flightMemory.held).toBe(before);
});

test("requests of an object that the platform has reset no longer count, even if they end later", () => {
  const before = flightMemory.held;
  const waiting = new ObjectMemory();
  waiting.hold(3 * KiB);
  waiting.reset();
  expect(flightMemory.held).toBe(before);
  waiting.hold(-3 * KiB);
  expect(flightMemory.held).toBe(before);
});
