// A shard renews its lease before it sends a response, if the remaining time is too short for the way to the edge.
// Found by the simulator: two responses in a row outlived their leases on the way, and the client got a 504.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { LEASE_SHORT_MILLIS } from "../../../edge/shard/purges/purge-state.ts";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith } from "./steps.ts";

/** A shard that holds a page, with this much of its lease left. */
async function holding(leaseLeft: number) {
  const world = new ShardWorld();
  await fetchWith(world, "/page", { "cache-control": "max-age=600" }, "page");
  await world.pass(LIMITS.leaseMillis - leaseLeft);
  return world;
}

test("a response under a lease that is about to expire waits for the next lease", async () => {
  const world = await holding(LEASE_SHORT_MILLIS);
  const { meta } = await world.send("/page");
  expect(meta.validFor).toBe(SHARD_LIMITS.sentValidMillis);
});

test("a lease that cannot be renewed is used until it expires", async () => {
  const world = await holding(LEASE_SHORT_MILLIS);
  world.hubReachable = false;
  const { status, meta } = await world.send("/page");
  expect(status).toBe(200);
  expect(meta.validFor).toBe(LEASE_SHORT_MILLIS);
});

test("a clock that was set back ends a lease, because its age is unknown", async () => {
  const world = await holding(LIMITS.leaseMillis);
  expect(world.purgeState.leaseLeft).toBe(LIMITS.leaseMillis);
  world.now = epochMillis(world.now - 1);
  expect(world.purgeState.leaseLeft).toBe(0);
});

// Found by the simulator: a body that arrived while the shard waited for its next lease was discarded. If it was stale
// by then, it was fetched again, three times, so short-lived pages of a slow origin ended in a 503.
test("a body that arrived while the shard waited for a lease serves the request that fetched it", async () => {
  const world = new ShardWorld();
  const response = world.send("/page");
  const call = await world.only();
  await world.pass(LIMITS.leaseMillis + 100);
  const { promise, resolve } = Promise.withResolvers<void>();
  world.hubGate = promise;
  call.respond(200, { "cache-control": "max-age=1" }, "page");
  await world.settle();
  await world.pass(1_200);
  resolve();
  expect(await textOf(await response)).toBe("page");
  expect(world.requests).toHaveLength(0);
});
