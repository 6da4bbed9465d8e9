// Delays in a Durable Object, which share native timers.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { TICK_MILLIS, Timers } from "../../../../config/runtime/time/timers.ts";
import { epochMillis, millis } from "../../../../config/runtime/units.ts";
import { HeldClock } from "../../../fixtures/held-clock.ts";

describe("delays of a Durable Object", () => {
  test("end after their time, and at most one tick late", () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 70_000 }), { maxLength: 30 }), (delays) => {
        const native = new HeldClock();
        const timers = new Timers(native.ports);
        const start = native.time;
        const late: number[] = [];
        for (const delay of delays) timers.after(millis(delay), () => late.push(native.time - start - delay));
        native.pass(80_000);
        expect(late).toHaveLength(delays.length);
        for (const by of late) expect(by).toSatisfy((millis: number) => millis >= 0 && millis <= 2 * TICK_MILLIS);
      }),
    );
  });

  test("do nothing once they are cancelled, whether short or long", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    const acted: string[] = [];
    const cancels = [10, 100, 101, 30_000].map((delay) =>
      timers.after(millis(delay), () => acted.push(`after ${delay}`)),
    );
    timers.after(millis(500), () => acted.push("kept"));
    for (const cancel of cancels) cancel();
    native.pass(60_000);
    expect(acted).toEqual(["kept"]);
  });

  test("need one native timer for each tick, however many are started and cancelled", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    for (let request = 0; request < 10_000; request += 1) timers.after(millis(30_000), () => undefined)();
    expect(native.started).toBe(1);
  });

  test("leave no native timer pending for longer than a tick once none of them is", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    const cancel = timers.after(millis(60_000), () => undefined);
    native.pass(250);
    cancel();
    native.pass(TICK_MILLIS);
    expect(native.pending).toEqual([]);
  });

  test("run with the next tick if another one throws", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    const acted: string[] = [];
    timers.after(millis(200), () => {
      throw new Error("a fault of its own");
    });
    timers.after(millis(200), () => acted.push("second"));
    expect(() => native.pass(1_000)).toThrow("a fault of its own");
    native.pass(1_000);
    expect(acted).toEqual(["second"]);
  });

  test("end on time although the clock is set back", () => {
    const native = new HeldClock();
    let ahead = 0;
    const timers = new Timers({ ...native.ports, now: () => epochMillis(native.ports.now() + ahead) });
    const acted: number[] = [];
    for (const delay of [5, 10, 200]) timers.after(millis(delay), () => acted.push(delay));
    ahead = -3_600_000;
    native.pass(200 + 2 * TICK_MILLIS);
    expect(acted).toEqual([5, 10, 200]);
  });
});

describe("a busy object, whose timers hold its clock back", () => {
  /** In each turn of the event loop time passes, delays begin, and a message may arrive. */
  const turns = fc.array(
    fc.record({
      takes: fc.oneof(fc.integer({ min: 0, max: 25 }), fc.integer({ min: 0, max: 3_000 })),
      delays: fc.array(fc.oneof(fc.integer({ min: 0, max: 25 }), fc.integer({ min: 0, max: 5_000 })), { maxLength: 3 }),
      hasMessage: fc.boolean(),
    }),
    { maxLength: 40 },
  );

  test("takes every message, none before its clock shows the arrival, and clears no timer", async () => {
    await fc.assert(
      fc.asyncProperty(turns, async (all) => {
        const native = new HeldClock();
        const timers = new Timers(native.ports);
        const early: number[] = [];
        const receive = async (arrivedAt: number): Promise<void> => {
          await timers.caughtUp();
          early.push(Math.max(0, arrivedAt - native.ports.now()));
        };
        const received: Promise<void>[] = [];
        for (const { takes, delays, hasMessage } of all) {
          native.time += takes;
          for (const delay of delays) timers.after(millis(delay), () => undefined);
          if (hasMessage) received.push(receive(native.time));
          await Promise.resolve();
          native.turn();
          await Promise.resolve();
        }
        native.pass(TICK_MILLIS);
        await Promise.all(received);
        expect(early).toEqual(received.map(() => 0));
        expect(native.cleared).toBe(0);
      }),
    );
  });

  test("ends each delay with the true time on its clock", () => {
    fc.assert(
      fc.property(turns, (all) => {
        const native = new HeldClock();
        const timers = new Timers(native.ports);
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

  test("does not fall further behind with each slow turn", () => {
    const native = new HeldClock();
    new Timers(native.ports).after(millis(60_000), () => undefined);
    for (let turn = 0; turn < 50; turn += 1) {
      native.time += 100;
      expect(native.time - native.ports.now()).toBe(100 - TICK_MILLIS);
      native.turn();
    }
  });

  test("takes a message within a turn for each overdue timer, however many delays begin meanwhile", async () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    for (const delay of [1_000, 10, 5]) timers.after(millis(delay), () => undefined);
    native.time += 100;
    let isTaken = false;
    void timers.caughtUp()?.then(() => (isTaken = true));
    for (let turn = 0; turn < 3; turn += 1) {
      timers.after(millis(1), () => undefined);
      native.time += 100;
      native.turn();
    }
    await Promise.resolve();
    expect(isTaken).toBe(true);
  });

  test("takes a message at once until a timer is due", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    expect(timers.caughtUp()).toBeUndefined();
    timers.after(millis(1_000), () => undefined);
    native.time += TICK_MILLIS - 1;
    expect(timers.caughtUp()).toBeUndefined();
    native.time += 1;
    expect(timers.caughtUp()).toBeDefined();
  });

  test("waits while a second timer holds the clock, right after the callback of the first", () => {
    const native = new HeldClock();
    const timers = new Timers({ ...native.ports, nextEvent: () => undefined });
    const start = native.time;
    for (const delay of [10, 5]) timers.after(millis(delay), () => undefined);
    native.time += 400;
    native.turn();
    expect(native.ports.now()).toBe(start + 10);
    expect(timers.caughtUp()).toBeDefined();
  });

  test.each([1, 7, 30])("waits although the clock advanced by %i ms while the timer was started", (step) => {
    const native = new HeldClock();
    const timers = new Timers({
      ...native.ports,
      start(delay, fire) {
        native.time += step;
        native.ports.start(delay, fire);
      },
    });
    timers.after(millis(10), () => undefined);
    native.time += 400;
    expect(timers.caughtUp()).toBeDefined();
  });

  test("waits although the clock was set back before or after the timer was started", () => {
    const native = new HeldClock();
    const timers = new Timers(native.ports);
    for (const delay of [10, 15]) {
      timers.after(millis(delay), () => undefined);
      native.time -= 3;
    }
    timers.after(millis(1_000), () => undefined);
    native.time += 400;
    expect(timers.caughtUp()).toBeDefined();
    native.pass(0);
    native.time += 400;
    expect(timers.caughtUp()).toBeDefined();
  });
});

describe("a busy object whose clock nothing holds, as in the local run", () => {
  test.each([
    [9, false],
    [10, true],
    [11, false],
    [400, false],
  ])("with a timer due at 10 ms, a message at %i ms waits: %s", (reading, waits) => {
    let now = epochMillis(0);
    const timers = new Timers({ now: () => now, start: () => undefined, nextEvent: () => undefined });
    timers.after(millis(10), () => undefined);
    now = epochMillis(reading);
    expect(timers.caughtUp() !== undefined).toBe(waits);
  });
});
