// A request fails after `fetchAttempts` responses that could not be released. A response that only shows how the
// request has to travel is not one of them.

import { expect, test } from "vitest";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";

const FRESH = { "cache-control": "max-age=600" };
const PRIVATE = { "cache-control": "private" };

/** A purge overtakes the pending fill. */
async function purgeFill(world: ShardWorld): Promise<void> {
  const fill = await world.only();
  world.purge({ kind: "everything" });
  world.push();
  fill.answer(200, FRESH, "old");
}

/** The body of the pending fill breaks off while its requests wait for a new lease. */
async function breakFill(world: ShardWorld): Promise<void> {
  const fill = await world.only();
  const hub = Promise.withResolvers<void>();
  world.hubAnswers = hub.promise;
  await world.pass(2_500);
  fill.stream(200, FRESH, 100).break();
  await world.settle();
  hub.resolve();
}

test("after a broken body and a purge, a request that waited for a private response still gets its own", async () => {
  const world = new ShardWorld();
  const sent = [world.send("/a"), world.send("/a")];
  await breakFill(world);
  await purgeFill(world);
  (await world.only()).answer(200, PRIVATE, "one");
  (await world.only()).answer(200, PRIVATE, "two");
  const texts = await Promise.all((await Promise.all(sent)).map(textOf));
  expect(texts.toSorted()).toEqual(["one", "two"]);
});

test("a request whose every fill is purged fails", async () => {
  const world = new ShardWorld();
  const sent = world.send("/a");
  for (let attempt = 0; attempt < SHARD_LIMITS.fetchAttempts; attempt++) await purgeFill(world);
  expect(statusOf(await sent)).toContain("purged-while-filling");
});
