// When a slot returns that a shard has lent to an edge.

import { expect, test } from "vitest";
import { LENT_SLOT_LAPSES_MILLIS, LentSlots } from "../../../origin/admission/lent-slots.ts";
import { World } from "../world.ts";

const header = { status: 200, fields: [] };

function lend(world = new World()) {
  const slots = new LentSlots(world.ports);
  const { id, returned, head: reported } = slots.lend("site");
  const returns = [];
  void returned.then(async () => returns.push(await reported));
  return { world, slots, id, returns, reported };
}

test("a slot returns with the header that its edge reports, and leaves no timer", async () => {
  const { world, slots, id, returns } = lend();
  slots.take({ id, state: "ended", header });
  slots.take({ id, state: "waiting" });
  await world.settle();
  expect([returns, world.timers]).toEqual([[header], 0]);
});

test("a slot stays lent after the report of its header, until the body has ended", async () => {
  const { world, slots, id, returns, reported } = lend();
  slots.take({ id, state: "waiting", header });
  await world.settle();
  expect([await reported, returns]).toEqual([header, []]);
  slots.take({ id, state: "ended", header });
  await world.settle();
  expect(returns).toEqual([header]);
});

test("a slot lasts while its edge renews it, and lapses once the edge has vanished", async () => {
  const { world, slots, id, returns } = lend();
  for (let renewal = 0; renewal < 3; renewal += 1) {
    await world.advance(LENT_SLOT_LAPSES_MILLIS - 1);
    slots.take({ id, state: "waiting" });
  }
  expect(returns).toEqual([]);
  await world.advance(LENT_SLOT_LAPSES_MILLIS);
  expect(returns).toEqual([undefined]);
});

test("a restarted shard ignores a report for its predecessor", async () => {
  const { world, id } = lend();
  await world.advance(1);
  const { slots, returns } = lend(world);
  slots.take({ id, state: "ended", header });
  await world.settle();
  expect(returns).toEqual([]);
});

test("a cancelled slot returns at once, and leaves no timer", async () => {
  const world = new World();
  const slot = new LentSlots(world.ports).lend("site");
  slot.cancel();
  expect(world.timers).toBe(0);
  expect(await Promise.all([slot.head, slot.returned])).toEqual([undefined, undefined]);
});
