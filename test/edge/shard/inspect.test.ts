// What a shard reports as stored, and that looking changes nothing.

import { describe, expect, test } from "vitest";
import type { Scope } from "../../../control-plane/purge/event.ts";
import { identityHeaders } from "../../../edge/http/compression.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { WHOLE_BYTES } from "../../../edge/segments/segments.ts";
import type { Inspection } from "../../../edge/shard/inspect.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";
import { contextWith } from "../tier/messages.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const FRESH = { "cache-control": "max-age=600", "cache-tag": "news" };

async function stored(world: ShardWorld, path: string, headers = {}, requestHeaders = {}): Promise<void> {
  await fetchWith(world, path, { ...FRESH, ...headers }, "text", { requestHeaders });
}

async function inspected(world: ShardWorld, path: string, headers: Record<string, string> = {}): Promise<Inspection> {
  const context = contextWith({ url: `http://site.test${path}` });
  const found = await world.shard.inspect({
    method: "GET",
    headers: HeadersList.from(Object.entries(headers)),
    context,
  });
  await world.settle();
  expect(world.requests).toEqual([]);
  return found ?? expect.unreachable();
}

test.each([
  [undefined, "max-age=60", undefined],
  ["all", "max-age=600", undefined],
  ["all", "max-age=60", "short-lived"],
  ["all", "max-age=600, stale-while-revalidate=9", "served-stale"],
  ["files", "max-age=600", "no-file"],
] as const)("with warmRegions %s and %s, the reason against warming is %s", async (warmRegions, directives, reason) => {
  const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", warmRegions }] });
  await stored(world, "/a", { "cache-control": directives, "content-type": "text/html" });
  expect((await inspected(world, "/a")).stored.map(({ notWarmed }) => notWarmed)).toEqual([reason]);
});

test.each([
  [EDGE_LIMITS.copyBytes, undefined],
  [EDGE_LIMITS.copyBytes + 1, "large"],
])("of a body of %i bytes, the reason against copies is %s", async (length, notCopied) => {
  const world = new ShardWorld();
  await fetchWith(world, "/a", FRESH, "x".repeat(length));
  expect(await inspected(world, "/a")).toMatchObject({ lookup: "fresh", notCopied });
});

test.each([
  [WHOLE_BYTES, {}, undefined],
  [WHOLE_BYTES + 1, {}, "large"],
  [1, { "cache-groups": '"news"' }, "groups"],
  [1, { "cache-control": "max-age=5, must-revalidate" }, "short-lived"],
])("of a body of %i bytes with %j, the reason against the disk is %s", async (length, headers, memoryOnly) => {
  const world = new ShardWorld();
  await fetchWith(world, "/a", { ...FRESH, ...headers }, "x".repeat(length));
  await world.pass(1_000);
  const tiers = memoryOnly === undefined ? ["memory", "disk"] : ["memory"];
  expect((await inspected(world, "/a")).stored).toMatchObject([{ tiers, memoryOnly }]);
});

test("a stored response is described with its tier, age, freshness, size and tags", async () => {
  const world = new ShardWorld();
  await stored(world, "/a");
  await world.pass(5_000);
  const { lookup, stored: found } = await inspected(world, "/a");
  expect(lookup).toBe("fresh");
  expect(found).toEqual([
    {
      tiers: ["memory", "disk"],
      matches: true,
      selectedBy: {},
      status: 200,
      bytes: 4,
      ageSeconds: 5,
      freshSeconds: 595,
      tags: ["news"],
      purges: [],
    },
  ]);
});

test("looking is not a use: the order of eviction and the uses stay the same", async () => {
  const world = await new ShardWorld().busy();
  world.store.clear();
  await stored(world, "/old");
  await stored(world, "/new");
  const state = () => [...world.entries.of("shard:weur:0")].map(({ target, uses }) => [target.url, uses]);
  const before = state();
  expect(before).toHaveLength(2);
  for (let time = 0; time < 5; time += 1) await inspected(world, "/old");
  expect(state()).toEqual(before);
  expect(world.rows.size).toBe(0);
});

test("what only the disk has is found there, and stays there", async () => {
  const world = new ShardWorld();
  await stored(world, "/a");
  await world.pass(1_000);
  await world.send("/a");
  expect((await inspected(world, "/a")).stored[0]?.tiers).toEqual(["memory", "disk"]);
  const again = new ShardWorld(CONFIG, undefined, world);
  for (let time = 0; time < 2; time += 1) {
    const { lookup, stored: found } = await inspected(again, "/a");
    expect([lookup, found[0]?.tiers, found[0]?.bytes]).toEqual(["fresh", ["disk"], undefined]);
  }
});

test("the largest body on disk is not too large for a copy after a restart", async () => {
  const world = new ShardWorld();
  await fetchWith(world, "/a", FRESH, "x".repeat(WHOLE_BYTES));
  await world.pass(1_000);
  for (const each of [world, new ShardWorld(CONFIG, undefined, world)])
    expect(await inspected(each, "/a")).toMatchObject({ lookup: "fresh", notCopied: undefined });
});

describe("the result of a lookup", () => {
  const TAG: Scope = { kind: "tag", tag: "news" };

  test("is absent without a response, and expired after its time", async () => {
    const world = new ShardWorld();
    expect(await inspected(world, "/a")).toMatchObject({ lookup: "absent", stored: [], trust: "full" });
    await stored(world, "/a", { "cache-control": "s-maxage=10" });
    await world.pass(11_000);
    expect((await inspected(world, "/a")).lookup).toBe("expired");
  });

  test("names the purge that invalidates a response, although the shard has not heard of it before", async () => {
    const world = new ShardWorld();
    await stored(world, "/a");
    await world.pass(3_000);
    world.purge(TAG);
    const { lookup, stored: found } = await inspected(world, "/a");
    expect([lookup, found[0]?.purges]).toEqual([
      "purged",
      [{ id: "weur.test01.1", scope: "tag news", soft: false, known: false }],
    ]);
  });

  test("tells purges from before the response's fetch from later ones", async () => {
    const world = new ShardWorld();
    world.purge({ kind: "prefix", prefix: "//site.test/a" });
    pushPurge(world, { kind: "tag", tag: "other" });
    await stored(world, "/a");
    pushPurge(world, { kind: "url", url: "http://site.test/a" }, "soft");
    const { lookup, stored: found } = await inspected(world, "/a");
    expect([lookup, found[0]?.purges]).toEqual([
      "soft-purged",
      [
        { id: "weur.test01.3", scope: "URL http://site.test/a", soft: true, known: false },
        { id: "weur.test01.1", scope: "prefix //site.test/a", soft: false, known: true },
      ],
    ]);
  });

  test("depends on the request's selecting headers", async () => {
    const world = new ShardWorld();
    await stored(world, "/a", { vary: "accept-encoding" }, { "accept-encoding": "br" });
    const same = await inspected(world, "/a", { "accept-encoding": "br" });
    expect([same.lookup, same.stored[0]?.selectedBy]).toEqual(["fresh", { "accept-encoding": "br" }]);
    const other = await inspected(world, "/a");
    expect([other.lookup, other.stored[0]?.matches]).toEqual(["other-variant", false]);
  });

  test("says whether the response can be made from one in another encoding", async () => {
    const world = new ShardWorld();
    const plain = Object.fromEntries(identityHeaders(HeadersList.from([["content-type", "text/html"]])));
    await stored(world, "/a", plain);
    const requestHeaders = { "accept-encoding": "br" };
    expect(await inspected(world, "/a", requestHeaders)).toMatchObject({
      lookup: "other-variant",
      isInAnyCoding: true,
    });
    await world.pass(601_000);
    expect((await inspected(world, "/a", requestHeaders)).isInAnyCoding).toBe(false);
  });

  test("is unproven while the region is cut off and has no recent lease", async () => {
    const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", whenCutOff: "revalidate" }] });
    await stored(world, "/a");
    world.hubReachable = false;
    await world.pass(10_000);
    expect(await inspected(world, "/a")).toMatchObject({ lookup: "unproven", trust: "ask" });
  });

  test("is unshared after two responses that were for one client only", async () => {
    const world = new ShardWorld();
    for (const lookup of ["absent", "unshared"]) {
      await fetchWith(world, "/a", { "cache-control": "private" }, "mine");
      expect((await inspected(world, "/a")).lookup).toBe(lookup);
    }
  });

  test.each([200, 404])("names the reason after one private %i, until a purge", async (status) => {
    const world = new ShardWorld();
    const visitor = { "user-agent": "a browser" };
    await fetchWith(world, "/a", { "cache-control": "no-store" }, "mine", { requestHeaders: visitor, status });
    expect(await inspected(world, "/a", visitor)).toMatchObject({ lookup: "absent", wholeBy: "no-store" });
    pushPurge(world, { kind: "url", url: "http://site.test/a" });
    expect((await inspected(world, "/a", visitor)).wholeBy).toBe("scout");
  });

  test("tells a comparison from a first request", async () => {
    const world = new ShardWorld();
    expect(await inspected(world, "/a", { cookie: "h3=1" })).toMatchObject({ lookup: "absent", wholeBy: "scout" });
    await stored(world, "/a");
    expect(await inspected(world, "/a", { cookie: "h3=1" })).toMatchObject({ lookup: "fresh", wholeBy: "compared" });
  });

  test("names the cookies that were compared", async () => {
    const world = new ShardWorld();
    const visit = async (cookie: string | undefined, cacheControl = "max-age=60") => {
      const response = world.send("/a", cookie === undefined ? {} : { cookie });
      (await world.only()).respond(200, { "cache-control": cacheControl }, "page");
      await response;
      await world.settle();
    };
    await visit(undefined);
    for (const cookie of ["seen=1", "seen=2", "seen=3; theme=dark"]) await visit(cookie);
    await visit("seen=4; h3=ann", "private");
    const learned = { harmless: ["seen="], compared: ["theme="], suspect: ["h3="] };
    expect((await inspected(world, "/a")).learned).toEqual(learned);
  });
});
