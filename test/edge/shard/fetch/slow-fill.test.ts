// A fill that takes long while a stale response is stored, with a manual clock.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { STALE_AFTER_MILLIS } from "../../../../edge/shard/phases/stale.ts";
import { ShardWorld, textOf } from "../../../fixtures/shard-world.ts";

async function revalidating(directive: string) {
  const world = new ShardWorld();
  const first = world.send("/page");
  (await world.only()).respond(200, { "cache-control": `max-age=1, ${directive}`, "cache-tag": "a" }, "old");
  await textOf(await first);
  await world.pass(2_000);
  const again = world.send("/page", {}, { budgetMillis: millis(LIMITS.requestBudgetMillis) });
  return { world, again, call: await world.only() };
}

test("the client gets the stale response after ten seconds, and the fill is still stored", async () => {
  const { world, again, call } = await revalidating("stale-if-error=600");
  await world.pass(STALE_AFTER_MILLIS);
  expect(await textOf(await again)).toBe("old");
  await world.pass(30_000);
  expect(call.request.signal?.aborted).toBe(false);
  call.respond(200, { "cache-control": "max-age=600" }, "new");
  await world.settle();
  expect(await textOf(await world.send("/page"))).toBe("new");
});

test.each([
  ["must be revalidated", "must-revalidate", "other"],
  ["was purged meanwhile", "stale-if-error=600", "a"],
])("the client keeps waiting if the stale response %s", async (_, directive, tag) => {
  const { world, again, call } = await revalidating(directive);
  world.purge({ kind: "tag", tag });
  await world.pass(STALE_AFTER_MILLIS);
  call.respond(200, { "cache-control": "max-age=600" }, "new");
  expect(await textOf(await again)).toBe("new");
});
