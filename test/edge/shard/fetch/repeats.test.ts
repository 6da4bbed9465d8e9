// A repeat's scout or comparison may be held back, so only repeats wait for it. A repeat waits for anybody's.
// test/deployed/late-crowds.test.ts has what that saves a crowd.

import { describe, expect, test } from "vitest";
import { navigationHeaders, withCookie } from "../../../fixtures/browser-headers.ts";
import { ShardWorld, textOf } from "../../../fixtures/shard-world.ts";

const GUEST = navigationHeaders();
const CONTEXTS = { visitor: {}, repeat: { isRepeat: true } } as const;

async function withStoredPage(): Promise<ShardWorld> {
  const world = new ShardWorld();
  const scout = world.send("/a", GUEST);
  const headers = { "cache-control": "max-age=600", "content-type": "text/html" };
  (await world.only()).respond(200, headers, "news");
  await textOf(await scout);
  (await world.only()).respond(200, headers, "news");
  await world.settle();
  return world;
}

describe.each([
  ["scout", async () => new ShardWorld(), GUEST],
  ["comparison", withStoredPage, withCookie(GUEST, "theme=dark")],
])("during the %s", (_, worldOf, headers) => {
  test.each([
    ["visitor", "visitor", "waits", 1],
    ["visitor", "repeat", "waits", 1],
    ["repeat", "repeat", "waits", 1],
    ["repeat", "visitor", "does not wait", 2],
  ] as const)("of a %s, a %s %s", async (first, second, _, fetches) => {
    const world = await worldOf();
    for (const kind of [first, second]) {
      void world.send("/a", headers, CONTEXTS[kind]);
      await world.settle();
    }
    expect(world.requests).toHaveLength(fetches);
  });
});
