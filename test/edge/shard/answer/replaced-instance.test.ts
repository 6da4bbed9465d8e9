// An instance of a shard that the platform has replaced misses changes, but may finish its requests and renew its lease.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { withChanged } from "../../../../control-plane/purge/changes.ts";
import { EdgeWorld } from "../../../fixtures/edge-world.ts";

test("a copy is not stamped with a change that the hub numbered while its request waited", async () => {
  const world = new EdgeWorld();
  await world.fetched("old");
  await world.pass(LIMITS.leaseMillis);
  const hub = Promise.withResolvers<void>();
  world.hubAnswers = hub.promise;
  const waiting = world.visit();
  await world.settle();
  // The successor has applied a change, and recalled all copies. This instance still has its entry.
  world.changes = withChanged(world.changes, "everything");
  hub.resolve();
  expect(await waiting).toBe("shard 200 old");
  // Later requests reach the successor, which has nothing.
  world.store.clear();
  const later = world.visit();
  await world.settle();
  for (const asked of world.asked.splice(0)) asked.answer(200, {}, "new");
  expect(await later).toBe("origin 200 new");
});
