// A new instance of a hub, and the alarm that an earlier instance has stored.

import { expect, test } from "vitest";
import { RepairAlarm } from "../../../../control-plane/hub/peers/repair-alarm.ts";
import { settle } from "../../../sim/scheduler.ts";

const NOW = 100_000;

function startWith(getAlarm) {
  const set = [];
  return { set, alarm: new RepairAlarm({ now: () => NOW, getAlarm, setAlarm: (at) => set.push(at - NOW) }) };
}

test.each([
  ["keeps an overdue alarm", -5, []],
  ["keeps an earlier alarm", 10, []],
  ["keeps an alarm for the same instant", 30, []],
  ["replaces a later alarm", 110, [30]],
  ["sets an alarm if none is stored", undefined, [30]],
])("a hub that starts %s", async (_, stored, expected) => {
  const { set, alarm } = startWith(async () => stored && NOW + stored);
  alarm.by(NOW + 40);
  alarm.by(NOW + 30);
  await settle();
  expect(set).toEqual(expected);
});

test("a hub that cannot read its alarm sets one", async () => {
  const { set, alarm } = startWith(() => Promise.reject(new Error("storage failed")));
  alarm.by(NOW + 30);
  await settle();
  expect(set).toEqual([30]);
});

test("later work does not postpone the stored alarm either", async () => {
  const { set, alarm } = startWith(async () => NOW + 10);
  await settle();
  for (const delay of [20, 5]) alarm.by(NOW + delay);
  expect(set).toEqual([5]);
});

test("an overdue alarm that never fires does not hold back later work", async () => {
  const { set, alarm } = startWith(async () => NOW - 5);
  await settle();
  alarm.by(NOW + 20);
  expect(set).toEqual([20]);
});

test("an alarm that fires while it is being read does not stand in for the next one", async () => {
  const { set, alarm } = startWith(async () => NOW + 1);
  alarm.fired();
  alarm.by(NOW + 30);
  await settle();
  alarm.by(NOW + 20);
  expect(set).toEqual([30, 20]);
});
