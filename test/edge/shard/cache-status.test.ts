// RFC 9211: each tier's member of Cache-Status.

import { describe, expect, test } from "vitest";
import { CONFIG, ShardWorld, statusOf } from "../../fixtures/shard-world.ts";
import { fetchWith } from "./steps.ts";

const [ROUTE] = CONFIG.routes;

describe("RFC 9211: a fill", () => {
  test("that was stored has its remaining freshness", async () => {
    const world = new ShardWorld();
    const first = await fetchWith(world, "/a", { "cache-control": "max-age=60", age: "20" }, "body");
    expect(statusOf(first)).toBe("meridian-shard;fwd=uri-miss;fwd-status=200;stored;ttl=40");
  });

  test("that was not stored has no ttl", async () => {
    const world = new ShardWorld();
    const first = await fetchWith(world, "/a", { "cache-control": "no-store" }, "body");
    expect(statusOf(first)).toBe("meridian-shard;fwd=uri-miss;fwd-status=200;detail=no-store");
  });

  test("that failed has the reason", async () => {
    const world = new ShardWorld();
    const first = world.send("/a");
    (await world.only()).fail();
    expect(statusOf(await first)).toBe("meridian-shard;fwd=miss;detail=origin-down");
  });

  test("that revalidated a stored response shows that", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=60", etag: '"a"' }, "body");
    await world.pass(61_000);
    const second = await fetchWith(world, "/a", { "cache-control": "max-age=60", etag: '"a"' }, "", { status: 304 });
    expect(statusOf(second)).toBe("meridian-shard;fwd=stale;fwd-status=304;stored;ttl=60");
  });
});

describe("RFC 9211 section 2.6: the key", () => {
  test("is shown on routes that say so, for hits and fills", async () => {
    const world = new ShardWorld({ ...CONFIG, routes: [{ ...ROUTE, name: "pages", origin: "shop", showKey: true }] });
    const first = await fetchWith(world, "/a?b=1", { "cache-control": "max-age=60" }, "body");
    expect(statusOf(first)).toMatch(/;key="[^"]*http:\/\/site\.test\/a\?b=1"$/);
    await world.settle();
    expect(statusOf(await world.send("/a?b=1"))).toMatch(/;hit;ttl=60;key="[^"]*http:\/\/site\.test\/a\?b=1"$/);
  });

  test("is not shown otherwise, because it may contain a client's cookies", async () => {
    const world = new ShardWorld();
    const first = await fetchWith(world, "/a", { "cache-control": "max-age=60" }, "body");
    expect(statusOf(first)).not.toContain("key=");
  });
});
