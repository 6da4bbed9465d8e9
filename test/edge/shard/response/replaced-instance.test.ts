// An instance of a shard that the platform has replaced misses changes, but may finish its requests and renew its lease.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { EdgeWorld } from "../../../fixtures/edge-world.ts";

test("an instance that was replaced while a request waited lets no edge keep its response", async () => {
  const world = new EdgeWorld();
  await world.fetched("old");
  await world.pass(LIMITS.leaseMillis);
  const hub = Promise.withResolvers<void>();
  world.hubGate = hub.promise;
  const waiting = world.visit();
  await world.settle();
  world.isReplaced = true;
  hub.resolve();
  await expect(waiting).rejects.toThrow("replaced");
});
