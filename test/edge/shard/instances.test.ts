// What an isolate counts for instances of shards that have ended without returning it.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { Instances, SILENT_INSTANCE_MILLIS } from "../../../edge/shard/instances.ts";

function isolate() {
  const held = { flights: 0, coders: 0 };
  const instances = new Instances({
    hold: (bytes) => (held.flights += bytes),
    holdCoder: (bytes) => (held.coders += bytes),
  });
  const checkAfter = (periods: number) => instances.check(epochMillis(periods * SILENT_INSTANCE_MILLIS));
  return { held, instances, checkAfter };
}

test("a shard's new instance ends the counts of its predecessor, and of no other shard", () => {
  const { held, instances } = isolate();
  for (const { hold, holdCoder } of [instances.begin("a"), instances.begin("b")]) {
    hold(10);
    holdCoder(1);
  }
  instances.begin("a");
  expect(held).toEqual({ flights: 10, coders: 1 });
});

test("what a shard held when it left the isolate stops counting after a whole period of silence", () => {
  const { held, instances, checkAfter } = isolate();
  const [left, busy] = [instances.begin("a"), instances.begin("b")];
  left.hold(100);
  left.holdCoder(1);
  for (const periods of [1, 1.9]) {
    busy.hold(1);
    checkAfter(periods);
  }
  expect(held).toEqual({ flights: 102, coders: 1 });
  for (const periods of [2, 3]) {
    busy.hold(1);
    checkAfter(periods);
  }
  expect(held).toEqual({ flights: 4, coders: 0 });
});

test("an instance that was only silent counts again, and nothing is returned twice", () => {
  const { held, instances, checkAfter } = isolate();
  const { hold } = instances.begin("a");
  hold(100);
  for (const periods of [1, 2]) checkAfter(periods);
  hold(-30);
  expect(held.flights).toBe(70);
  for (const periods of [3, 4]) checkAfter(periods);
  instances.begin("a");
  expect(held.flights).toBe(0);
});
