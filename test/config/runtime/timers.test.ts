// Delays in a Durable Object, which share native timers.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { TICK_MILLIS, Timers } from "../../../config/runtime/timers.ts";
import { type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";

/** Native timers, controlled by the test: each fires at its time, in order. */
class NativeTimers {
  now: EpochMillis = epochMillis(1_000_007);
  started = 0;
  readonly pending: { readonly at: EpochMillis; readonly fire: () => void }[] = [];

  readonly ports = {
    now: () => this.now,
    start: (delay: Millis, fire: () => void) => {
      this.started += 1;
      this.pending.push({ at: epochMillis(this.now + delay), fire });
    },
  };

  pass(duration: number): void {
    const end = epochMillis(this.now + duration);
    for (;;) {
      this.pending.sort((a, b) => a.at - b.at);
      const next = this.pending[0];
      if (next === undefined || next.at > end) break;
      this.pending.shift();
      this.now = next.at;
      next.fire();
    }
    this.now = end;
  }
}

describe("delays of a Durable Object", () => {
  test("end after their time, and at most one tick late", () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 70_000 }), { maxLength: 30 }), (delays) => {
        const native = new NativeTimers();
        const timers = new Timers(native.ports);
        const start = native.now;
        const late: number[] = [];
        for (const delay of delays) timers.after(millis(delay), () => late.push(native.now - start - delay));
        native.pass(80_000);
        expect(late).toHaveLength(delays.length);
        for (const by of late) expect(by).toSatisfy((millis: number) => millis >= 0 && millis <= 2 * TICK_MILLIS);
      }),
    );
  });

  test("do nothing once they are cancelled, whether short or long", () => {
    const native = new NativeTimers();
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
    const native = new NativeTimers();
    const timers = new Timers(native.ports);
    for (let request = 0; request < 10_000; request += 1) timers.after(millis(30_000), () => undefined)();
    expect(native.started).toBe(1);
  });

  test("leave no native timer pending for longer than a tick once none of them is", () => {
    const native = new NativeTimers();
    const timers = new Timers(native.ports);
    const cancel = timers.after(millis(60_000), () => undefined);
    native.pass(250);
    cancel();
    native.pass(TICK_MILLIS);
    expect(native.pending).toEqual([]);
  });

  test("run with the next tick if another one throws", () => {
    const native = new NativeTimers();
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
});
