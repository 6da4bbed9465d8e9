// A purge that spares immutable files, wherever a response may be: in memory, on disk, in segments, on its way from the
// origin, and at the edge. And what receipts and dry runs count.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { absoluteUrls, EVERYTHING } from "../../../../control-plane/purge/scope.ts";
import { PurgeCheck } from "../../../../edge/observe/purge-check.ts";
import { SEGMENT_BYTES, WHOLE_BYTES } from "../../../../edge/segments/segments.ts";
import { addedBy, countPurged, countSpared, dryRun } from "../../../../edge/shard/store/count-purged.ts";
import { EdgeWorld } from "../../../fixtures/edge-world.ts";
import { bodyOf, LargeOrigin, untilDone } from "../../../fixtures/large-origin.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "../steps.ts";

const FOR_EVER = "public, max-age=31536000, immutable";
const FILE = { "cache-control": FOR_EVER, "content-type": "text/javascript" };
const SPARING = { keepImmutable: true } as const;

async function stored(world: ShardWorld, path: string, headers: Record<string, string>, status = 200): Promise<void> {
  await textOf(await fetchWith(world, path, headers, "text", { status }));
  await world.settle();
}

function purge(world: ShardWorld, options: { readonly keepImmutable?: true } = {}): void {
  pushPurge(world, EVERYTHING, "hard", options);
}

async function isHit(world: ShardWorld, path: string): Promise<boolean> {
  const response = world.send(path);
  await world.settle();
  for (const call of world.requests.splice(0)) call.fail();
  return statusOf(await response).includes(";hit");
}

function restarted(world: ShardWorld): ShardWorld {
  world.diskCache.write();
  return new ShardWorld(CONFIG, undefined, world);
}

test.each([
  ["a script", 200, FILE, true],
  ["JSON", 200, { ...FILE, "content-type": "application/json" }, true],
  ["a file with the directive in capitals", 200, { "cache-control": "max-age=600,IMMUTABLE" }, true],
  ["a file with another lifetime for CDNs", 200, { ...FILE, "cdn-cache-control": "max-age=600" }, true],
  ["a file that is immutable for CDNs", 200, { "cdn-cache-control": "max-age=600, immutable" }, true],
  ["a file without the directive", 200, { "cache-control": "max-age=31536000" }, false],
  ["a file with the word in an argument", 200, { "cache-control": 'max-age=600, note="a, immutable"' }, false],
  ["an HTML page", 200, { ...FILE, "content-type": "Text/HTML; charset=utf-8" }, false],
  ["a redirect", 301, { ...FILE, location: "/" }, false],
  ["an error", 404, FILE, false],
])("whether %s (%i) is spared", async (_, status, headers, isSpared) => {
  const world = new ShardWorld();
  await stored(world, "/a", headers, status);
  expect(await isHit(world, "/a")).toBe(true);
  purge(world, SPARING);
  expect(await isHit(world, "/a")).toBe(isSpared);
});

describe("the disk", () => {
  test("has a file from its first use, and a restarted shard spares it", async () => {
    const before = await new ShardWorld().busy();
    await stored(before, "/file", FILE);
    await stored(before, "/other", { "cache-control": "max-age=31536000" });
    const world = restarted(before);
    expect(await isHit(world, "/other")).toBe(false);
    purge(world, SPARING);
    expect(await isHit(world, "/file")).toBe(true);
  });

  test.each([
    ["before", [{}, SPARING]],
    ["after", [SPARING, {}]],
  ])("loses a file by an ordinary purge %s one that spares", async (_, purges) => {
    const world = new ShardWorld();
    await stored(world, "/file", FILE);
    for (const options of purges) purge(world, options);
    expect(await isHit(restarted(world), "/file")).toBe(false);
  });

  test.each([SEGMENT_BYTES + 1, WHOLE_BYTES + 1, 3 * SEGMENT_BYTES])("keeps a file of %i bytes", async (total) => {
    const origin = new LargeOrigin(total);
    origin.headers = FILE;
    const download = async (world: ShardWorld): Promise<number> => {
      const response = await untilDone(world, origin, world.send("/file"));
      const { byteLength } = await untilDone(world, origin, bodyOf(response));
      await world.settle();
      return byteLength;
    };
    const before = new ShardWorld();
    await download(before);
    purge(before, SPARING);
    const world = restarted(before);
    expect([await download(before), await download(world), origin.requests]).toEqual([total, total, ["whole"]]);
    purge(world);
    expect([await download(world), origin.requests]).toEqual([total, ["whole", "whole"]]);
  });
});

test("a file that is arriving during the purge is shared with later requests, and stored", async () => {
  const world = new ShardWorld();
  const first = world.send("/file");
  const pipe = (await world.only()).stream(200, FILE, 4);
  await world.settle();
  purge(world, SPARING);
  const second = world.send("/file");
  await world.settle();
  expect(world.requests).toEqual([]);
  pipe.write("text");
  pipe.end();
  expect([await textOf(await first), await textOf(await second)]).toEqual(["text", "text"]);
  await world.settle();
  expect(await isHit(world, "/file")).toBe(true);
});

test("a file that a revalidation has found to be no longer immutable is purged, also from the disk", async () => {
  const world = new ShardWorld();
  await stored(world, "/file", { ...FILE, etag: '"a"' });
  world.diskCache.write();
  const reload = world.send("/file", { "cache-control": "no-cache" });
  (await world.only()).respond(304, { etag: '"a"', "cache-control": "public, max-age=31536000" });
  await reload;
  purge(world, SPARING);
  expect(await isHit(restarted(world), "/file")).toBe(false);
});

test("an edge keeps its copy of a file, which the shard confirms without sending it again", async () => {
  const world = new EdgeWorld();
  await world.copied(FILE, "old");
  purge(world, SPARING);
  await world.pass(1_500);
  const { sentBytes } = world;
  expect(await world.visit()).toMatch(/200 old$/);
  expect(await world.visit()).toBe("edge 200 old");
  expect([world.sentBytes, world.requests]).toEqual([sentBytes, []]);
});

test("receipts and dry runs count what is purged and what is spared", async () => {
  const world = new ShardWorld();
  await stored(world, "/file", FILE);
  for (const path of ["/a", "/b"]) await stored(world, path, { "cache-control": "max-age=60" });
  const among = () => [world.entries.of("shard:weur:0"), world.purgeState.purges, absoluteUrls] as const;
  expect(dryRun({ scopes: [EVERYTHING], ...SPARING }, ...among())).toEqual({ v: 1, entries: 2, bytes: 8, spared: 1 });
  expect(dryRun({ scopes: [EVERYTHING] }, ...among())).toEqual({ v: 1, entries: 3, bytes: 12 });
  world.purge(EVERYTHING, "hard", SPARING);
  const counted = (count: typeof countPurged): number =>
    count(addedBy(world.hub, absoluteUrls), world.entries.of("shard:weur:0"), world.purgeState.purges);
  expect([counted(countPurged), counted(countSpared)]).toEqual([2, 1]);
});

test("the self-check expects a spared file, and no other response from before the purge", () => {
  const purge = { id: "weur.aaaa.1", state: "complete", severity: "hard", scopes: [EVERYTHING], ...SPARING } as const;
  const check = new PurgeCheck([purge], epochMillis(0), { canonicalUrls: absoluteUrls, responses: 2 });
  const page = { arrivedAt: epochMillis(1), url: "http://site.test/a", tags: [], seen: {}, outcome: "hit" } as const;
  expect([check.evaluate({ ...page, isImmutable: true }), check.evaluate(page)]).toEqual(["current", "outdated"]);
});
