// The clock of a busy Durable Object, on a platform whose timers hold the clock back.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { objectTimers } from "../../../../config/runtime/time/object-timers.ts";
import { TICK_MILLIS } from "../../../../config/runtime/time/timers.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { HeldClock } from "../../../fixtures/held-clock.ts";

const upTo = (long: number) => fc.oneof(fc.integer({ min: 0, max: 25 }), fc.integer({ min: 0, max: long }));

/** In each turn of the event loop time passes, a message may arrive, and delays begin. */
const turns = fc.array(
  fc.record({ takes: upTo(3_000), delays: fc.array(upTo(5_000), { maxLength: 3 }), hasMessage: fc.boolean() }),
  { maxLength: 40 },
);

describe.each([
  ["reaches a new event", false],
  ["is only a microtask", true],
])("if nextEvent %s", (_, staysInTimers) => {
  function start() {
    const native = Object.assign(new HeldClock(), { staysInTimers });
    return { native, timers: objectTimers(native.ports) };
  }

  test("no reading is earlier than the arrival of the last message", async () => {
    await fc.assert(
      fc.property(turns, (all) => {
        const { native, timers } = start();
        let arrivedAt = 0;
        const read = () => expect(native.ports.now()).toBeGreaterThanOrEqual(arrivedAt);
        for (const { takes, delays, hasMessage } of all) {
          native.time += takes;
          if (hasMessage) {
            arrivedAt = native.time;
            timers.catchUp();
          }
          read();
          for (const delay of delays) timers.after(millis(delay), read);
          native.turn();
        }
        native.pass(6_000);
      }),
    );
  });

  test("each delay of a message ends once and after its time, and no timer is left", async () => {
    await fc.assert(
      fc.property(turns, (all) => {
        const { native, timers } = start();
        const late: number[] = [];
        for (const { takes, delays } of all) {
          native.time += takes;
          timers.catchUp();
          const startedAt = native.time;
          for (const delay of delays) timers.after(millis(delay), () => late.push(native.time - startedAt - delay));
          native.turn();
        }
        native.pass(6_000);
        expect(late).toHaveLength(all.flatMap(({ delays }) => delays).length);
        expect(late.filter((by) => by < 0)).toEqual([]);
        expect(native.pending).toEqual([]);
      }),
    );
  });

  test("a message clears all overdue timers, and runs none of their work", () => {
    const { native, timers } = start();
    const acted: number[] = [];
    for (const delay of [1_000, 10, 5]) timers.after(millis(delay), () => acted.push(delay));
    native.time += 100;
    timers.catchUp();
    expect([native.ports.now(), acted]).toEqual([native.time, []]);
    native.turn();
    expect(acted).toEqual([5, 10]);
  });
});

test("each delay ends with the true time on the clock", async () => {
  await fc.assert(
    fc.property(turns, (all) => {
      const native = new HeldClock();
      const timers = objectTimers(native.ports);
      const behind: number[] = [];
      for (const { takes, delays } of all) {
        native.time += takes;
        for (const delay of delays) timers.after(millis(delay), () => behind.push(native.time - native.ports.now()));
        native.turn();
      }
      native.pass(6_000);
      expect(behind).toEqual(all.flatMap(({ delays }) => delays.map(() => 0)));
    }),
  );
});

test("the clock does not fall further behind with each slow turn", () => {
  const native = new HeldClock();
  objectTimers(native.ports).after(millis(60_000), () => undefined);
  for (let turn = 0; turn < 50; turn += 1) {
    native.time += 100;
    expect(native.time - native.ports.now()).toBe(100 - TICK_MILLIS);
    native.turn();
  }
});

test("a message clears no timer before it is due", () => {
  const native = new HeldClock();
  const timers = objectTimers(native.ports);
  timers.after(millis(1_000), () => undefined);
  native.time += TICK_MILLIS - 1;
  timers.catchUp();
  expect(native.cleared).toBe(0);
  native.time += 1;
  timers.catchUp();
  expect(native.cleared).toBe(1);
});

test("a delay of 0 keeps its native timer when further delays begin, so waiting messages come first", () => {
  const native = new HeldClock();
  const timers = objectTimers(native.ports);
  for (const delay of [0, 0, 5, 1_000]) timers.after(millis(delay), () => undefined);
  expect([native.cleared, native.pending.length]).toEqual([0, 1]);
});

test.each([1, 7, 30])("the clock catches up although it advanced by %i ms while a timer was started", (step) => {
  const native = new HeldClock();
  const timers = objectTimers({
    ...native.ports,
    start(delay, fire) {
      native.time += step;
      return native.ports.start(delay, fire);
    },
  });
  timers.after(millis(10), () => undefined);
  native.time += 400;
  timers.catchUp();
  expect(native.ports.now()).toBe(native.time);
});

test("the clock catches up although it was set back before or after a timer was started", () => {
  const native = new HeldClock();
  const timers = objectTimers(native.ports);
  for (const delay of [10, 15]) {
    timers.after(millis(delay), () => undefined);
    native.time -= 3;
  }
  timers.after(millis(1_000), () => undefined);
  for (let stall = 0; stall < 2; stall += 1) {
    native.time += 400;
    timers.catchUp();
    expect(native.ports.now()).toBe(native.time);
    native.turn();
  }
});
