// A 304 from the shield confirms a stored body, according to the purges that the shield knows. Two versions can have
// the same timestamp. So a 304 must not confirm a purged body, even if the shard that stores the body does not know the
// purge yet (found by the simulator).

import { expect, test } from "vitest";
import { ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";

const DATED = { "cache-control": "max-age=1", "last-modified": "Wed, 31 Dec 2025 00:00:00 GMT" };
const META = { v: 1, answered: { outcome: "miss", by: "origin" }, cacheStatus: [], timings: {} } as const;

/** A shard that has a stale page and revalidates it with its shield. */
async function revalidating() {
  const world = new ShardWorld();
  const first = world.send("/page");
  (await world.only()).respond(200, DATED, "old");
  expect(await textOf(await first)).toBe("old");
  // Stale, but the shard still considers its purges current.
  await world.pass(1_500);
  const again = world.send("/page");
  const call = await world.only();
  expect(call.request.headers.has("if-modified-since")).toBe(true);
  return { world, again, call };
}

test("a 304 does not confirm a body that a purge known only to the shield has invalidated", async () => {
  const { world, again, call } = await revalidating();
  const seen = world.purge({ kind: "everything" });
  call.respond(304, DATED, "", { meta: { ...META, seen, vector: seen } });
  const fetched = await world.only();
  expect(fetched.request.headers.has("if-modified-since")).toBe(false);
  fetched.respond(200, DATED, "new", { meta: { ...META, seen, vector: seen } });
  expect(await textOf(await again)).toBe("new");
  world.push();
  expect(await textOf(await world.send("/page"))).toBe("new");
});

test("if the shard cannot learn the shield's purges, it fetches the object again", async () => {
  const { world, again, call } = await revalidating();
  const seen = world.purge({ kind: "everything" });
  world.hubReachable = false;
  call.respond(304, DATED, "", { meta: { ...META, seen, vector: seen } });
  const fetched = await world.only();
  expect(fetched.request.headers.has("if-modified-since")).toBe(false);
  fetched.respond(200, DATED, "new", { meta: { ...META, seen, vector: seen } });
  expect(await textOf(await again)).toBe("new");
});

test("a shield that knows more purges can still confirm if none of them matches", async () => {
  const { world, again, call } = await revalidating();
  const seen = world.purge({ kind: "tag", tag: "unrelated" });
  call.respond(304, DATED, "", { meta: { ...META, seen, vector: seen } });
  const response = await again;
  expect(await textOf(response)).toBe("old");
  expect(statusOf(response)).toContain("fwd-status=304");
  expect(world.requests).toHaveLength(0);
});
