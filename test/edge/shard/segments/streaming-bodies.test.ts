// A large body that several clients read while it passes, with a clock that the test controls.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { sharesOf } from "../../../../config/runtime/platform/memory-budget.ts";
import { KiB } from "../../../../config/runtime/units.ts";
import { flightMemory } from "../../../../edge/body/flight-memory.ts";
import { StreamingBody } from "../../../../edge/shard/segments/streaming-bodies.ts";

const SIZE = 1024 * KiB;
const SHARES = sharesOf(LIMITS.memoryMiB.default);

/** Runs everything that is ready. */
const settle = () => new Promise((resolve) => setImmediate(resolve));

test("while memory is short, a client that has paused does not stop those that wait for later segments", async () => {
  const timers = new Set<() => void>();
  const after = (_delay: number, act: () => void) => {
    timers.add(act);
    return () => void timers.delete(act);
  };
  const before = flightMemory.held;
  const held = SHARES.flights + SHARES.entries - before;
  flightMemory.hold(held);
  const source = { read: async () => new Uint8Array(64 * KiB), cancel: () => undefined };
  const set = { size: SIZE, total: 3 * SIZE, etag: '"1"', index: 0, variant: "", tags: [] };
  const passing = new StreamingBody(
    source,
    set as never,
    { first: 0, last: 3 * SIZE - 1 },
    {
      after,
      hold: flightMemory.hold,
      lingerFor: () => 10_000,
      store: () => undefined,
    },
  );
  const pausedAt = passing.segment(0);
  // It also reads ahead.
  const ahead = passing.segment(1);
  const ended = passing.run();
  await pausedAt.read();
  await settle();
  for (const act of [...timers]) act();
  await settle();
  // Nobody waits, so it may pause for as long as it likes.
  expect((await pausedAt.read())?.byteLength).toBe(64 * KiB);

  let received = 0;
  const waiting = passing.segment(1);
  void waiting.read().then((chunk) => {
    received = chunk?.byteLength ?? 0;
  });
  await settle();
  expect(received).toBe(0);
  for (const act of [...timers]) act();
  await settle();
  expect(received).toBe(64 * KiB);
  await expect(pausedAt.read()).rejects.toThrow("cut off");

  for (const segment of [ahead, waiting]) segment.cancel();
  await settle();
  for (const act of [...timers]) act();
  await ended;
  flightMemory.hold(-held);
  expect(flightMemory.held).toBe(before);
});
