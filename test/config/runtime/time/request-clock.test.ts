// The clock of a request at an edge, on a platform whose timers hold the clock back.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RequestClock } from "../../../../config/runtime/time/request-clock.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { HeldClock } from "../../../fixtures/held-clock.ts";

test("every reading is true and every delay ends once, after its time, however late the timers are", async () => {
  const duration = fc.integer({ min: 0, max: 300 });
  const turns = fc.array(
    fc.record({ takes: duration, delays: fc.array(duration, { maxLength: 3 }), reads: fc.boolean() }),
  );
  await fc.assert(
    fc.property(turns, (all) => {
      const native = new HeldClock();
      const clock = new RequestClock(native.ports);
      let ended = 0;
      for (const { takes, delays, reads } of all) {
        native.time += takes;
        if (reads) expect(clock.now()).toBe(native.time);
        for (const delay of delays) {
          const dueAt = native.time + delay;
          clock.after(millis(delay), () => {
            expect(clock.now()).toBe(native.time);
            expect(native.time).toBeGreaterThanOrEqual(dueAt);
            ended += 1;
          });
        }
        native.turn();
      }
      native.pass(300);
      native.turn();
      expect(ended).toBe(all.flatMap(({ delays }) => delays).length);
    }),
  );
});

test("a reading runs no work, and an overdue delay can still be cancelled after it", () => {
  const native = new HeldClock();
  const clock = new RequestClock(native.ports);
  const acted: string[] = [];
  const cancel = clock.after(millis(10), () => acted.push("cancelled"));
  clock.after(millis(20), () => acted.push("kept"));
  native.time += 500;
  clock.now();
  expect(acted).toEqual([]);
  cancel();
  native.turn();
  expect(acted).toEqual(["kept"]);
});

test("a cancelled delay leaves no native timer", () => {
  const native = new HeldClock();
  new RequestClock(native.ports).after(millis(30_000), () => undefined)();
  expect(native.pending).toEqual([]);
});
