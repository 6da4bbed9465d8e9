// The time that clients wait, on its way through the tiers: each is told how much is left, and begins nothing for a
// client that has given up.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { millis } from "../../../config/runtime/units.ts";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";

const FRESH = { "cache-control": "max-age=60" };
const waiting = (budget: number) => ({ budgetMillis: millis(budget) });

describe("the next tier", () => {
  test("is told what is left of a request's time after it has waited here", async () => {
    const world = new ShardWorld();
    const hub = Promise.withResolvers<void>();
    world.hubGate = hub.promise;
    void world.send("/cart", {}, waiting(10_000), "POST");
    await world.pass(400);
    hub.resolve();
    const { request } = await world.only();
    expect(request.context.budgetMillis).toBe(9_600);
  });

  test("gets the full time for a shared fill, because clients that have more may join", async () => {
    const world = new ShardWorld();
    const shortWait = world.send("/slow", {}, waiting(1_000));
    const call = await world.only();
    expect(call.request.context.budgetMillis).toBe(LIMITS.requestBudgetMillis);
    const longWait = world.send("/slow", {}, waiting(10_000));
    await world.pass(1_000);
    expect((await shortWait).status).toBe(504);
    await world.pass(5_000);
    expect(call.request.signal?.aborted).toBe(false);
    call.respond(200, FRESH, "late");
    expect(await textOf(await longWait)).toBe("late");
  });

  test("is not contacted again for a client whose time is up", async () => {
    const world = new ShardWorld();
    const client = world.send("/a", {}, waiting(3_000));
    const first = await world.only();
    world.purge({ kind: "tag", tag: "a" });
    world.push();
    await world.pass(2_900);
    // The response turns out to be purged, and by the time that the hub has responded, the client has given up.
    const hub = Promise.withResolvers<void>();
    world.hubGate = hub.promise;
    first.respond(200, { ...FRESH, "cache-tag": "a" }, "purged");
    await world.pass(200);
    hub.resolve();
    expect((await client).status).toBe(504);
    expect(world.requests).toHaveLength(0);
  });
});

test("a client that joins a fill is told only the time that it has waited itself", async () => {
  const world = new ShardWorld();
  void world.send("/slow");
  const call = await world.only();
  await world.pass(900);
  const joining = world.send("/slow");
  await world.pass(100);
  call.respond(200, FRESH, "late", { timings: { origin: millis(990), shield: millis(10) } });
  expect((await joining).meta.timings).toEqual({ origin: 100, shield: 0, shard: 0 });
});
