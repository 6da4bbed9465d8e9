// A shield's own error says nothing about the object. All waiting requests may get it, and the next requests still
// share one fill. Otherwise, each waiting request, and each request in the next ten seconds, would go to a failing
// shield separately (found by the simulator).

import { expect, test } from "vitest";
import { ShardWorld } from "../../fixtures/shard-world.ts";

const FAILED = {
  v: 1,
  answered: { outcome: "error", by: "none" },
  cacheStatus: ["meridian-shield;fwd=miss;detail=too-many-fills"],
  timings: {},
  personal: true,
} as const;

test("a shield's own error goes to all waiting requests", async () => {
  const world = new ShardWorld();
  const waiting = [world.send("/page"), world.send("/page"), world.send("/page")];
  (await world.only()).respond(503, { "content-type": "application/problem+json" }, "{}", { meta: FAILED });
  expect((await Promise.all(waiting)).map(({ status }) => status)).toEqual([503, 503, 503]);
  expect(world.requests).toHaveLength(0);
});

test("a shield's own error does not prevent the next requests from sharing a fill", async () => {
  const world = new ShardWorld();
  const first = world.send("/page");
  (await world.only()).respond(503, { "content-type": "application/problem+json" }, "{}", { meta: FAILED });
  expect((await first).status).toBe(503);
  const next = [world.send("/page"), world.send("/page")];
  (await world.only()).respond(200, { "cache-control": "max-age=60" }, "page");
  expect((await Promise.all(next)).map(({ status }) => status)).toEqual([200, 200]);
});

test("an origin's error that a shield shares with all waiting requests is also shared at the next tier", async () => {
  const world = new ShardWorld();
  const pending = world.raw("/page", {}, { tier: "shield" });
  (await world.only()).respond(503, { "cache-control": "max-age=0" }, "sorry");
  const response = await pending;
  expect(response).toMatchObject({ status: 503, meta: { v: 1 } });
  expect(response).not.toMatchObject({ meta: { personal: true } });
});

test.for([
  [502, "error"],
  [503, "error"],
  [504, "error"],
  [508, "refused"],
] as const)("a shield's own %i keeps the outcome %s for all waiting requests", async ([status, outcome]) => {
  const world = new ShardWorld();
  const answered = { outcome, by: "none" } as const;
  const waiting = [world.raw("/page", {}, {}), world.raw("/page", {}, {})];
  (await world.only()).respond(status, {}, "{}", { meta: { ...FAILED, answered } });
  for (const response of await Promise.all(waiting)) expect(response).toMatchObject({ status, meta: { answered } });
});
