// An origin behind another cache, which no purge reaches: what the shard stores of it, and what it only passes on.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import type { Scope } from "../../../../control-plane/purge/event.ts";
import { PURGE_LIMITS } from "../../../../control-plane/purge/limits.ts";
import { OTHER_CACHE_MARGIN_MILLIS } from "../../../../edge/shard/purges/settling.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";
import { fetchWith, isStored, pushPurge } from "../steps.ts";

const { otherCacheMillis: DISTRUST } = PURGE_LIMITS;
const URL = { kind: "url", url: "http://site.test/a" } as const;
const FRESH = { "cache-control": "max-age=600", etag: '"v1"' };
const HIT = { ...FRESH, "cf-cache-status": "HIT", age: "100" };
const MISS = { ...FRESH, "cf-cache-status": "MISS" };

/** Sends a request, has the tier above respond with these headers, and returns what came. */
async function filled(world: ShardWorld, headers: Record<string, string>, body: string, path = "/a") {
  const response = await fetchWith(world, path, headers, body, { status: body === "" ? 304 : 200 });
  const text = await textOf(response);
  await world.settle();
  return { text, status: statusOf(response) };
}

test("a hit of another cache is stored while no purge matches it, and its age counts", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, { kind: "url", url: "http://site.test/b" });
  expect((await filled(world, HIT, "one")).status).toContain("stored;ttl=500");
  expect(await isStored(world)).toBe(true);
  pushPurge(world, URL);
  expect(await isStored(world)).toBe(false);
});

test.each(["hard", "soft"] as const)("after a %s purge it serves its request and is not stored", async (severity) => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL, severity);
  const got = await filled(world, HIT, "old");
  expect(got).toEqual({ text: "old", status: "meridian-shard;fwd=uri-miss;fwd-status=200;detail=other-cache" });
  expect(await isStored(world)).toBe(false);
});

test("a purged tag that only the response names counts too", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, { kind: "tag", tag: "t" });
  expect((await filled(world, { ...HIT, "cache-tag": "t" }, "old")).status).toContain("detail=other-cache");
  expect((await filled(world, { ...HIT, "cache-tag": "u" }, "old", "/b")).status).toContain("stored");
});

test("all requests that wait for a purged object share one fetch, however popular it is", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL);
  for (const round of ["first", "second"]) {
    const waiting = Array.from({ length: 300 }, () => world.send("/a"));
    (await world.only()).respond(200, HIT, round);
    const texts = await Promise.all((await Promise.all(waiting)).map(textOf));
    expect(new Set(texts)).toEqual(new Set([round]));
    await world.settle();
  }
});

test("a purge that arrives during the fetch costs one more fetch, not a loop", async () => {
  const world = new ShardWorld().joined();
  const sent = world.send("/a");
  const first = await world.only();
  pushPurge(world, URL);
  first.respond(200, HIT, "old");
  (await world.only()).respond(200, HIT, "old");
  expect(statusOf(await sent)).toContain("detail=other-cache");
});

test("what the other cache fetches itself is stored, and its later confirmations keep it", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL);
  expect((await filled(world, MISS, "new")).status).toContain("stored");
  await world.pass(601_000);
  const confirmed = await filled(world, HIT, "");
  expect([confirmed.text, confirmed.status.includes("stored")]).toEqual(["new", true]);
  expect(await isStored(world)).toBe(true);
});

test("its confirmation does not undo a recent soft purge, by GET or by HEAD", async () => {
  const world = new ShardWorld().joined();
  await filled(world, MISS, "old");
  pushPurge(world, URL, "soft");
  expect((await filled(world, HIT, "")).text).toBe("old");
  expect(await isStored(world)).toBe(false);
  await fetchWith(world, "/a", HIT, "", { method: "HEAD", requestHeaders: { "cache-control": "no-cache" } });
  expect(await isStored(world)).toBe(false);
});

test("a shard does not store what its shield only passes on, and stores what the shield stores", async () => {
  const tiers = new TwoTiers({}, () => ({ headers: HIT, body: "x" }));
  tiers.shield.joined();
  tiers.shard.joined();
  pushPurge(tiers.shield, URL);
  pushPurge(tiers.shard, URL);
  for (const path of ["/a", "/a", "/b", "/b"]) await tiers.get(path);
  expect(tiers.seen.map(({ path }) => path)).toEqual(["/a", "/a", "/b"]);
});

test("without a lease the response says so, although it is not stored", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL);
  world.leases = false;
  expect((await filled(world, HIT, "old")).status).toContain("detail=cut-off");
});

/** Whether a response with these headers serves the next request as well. */
async function stores(world: ShardWorld, headers: Record<string, string>): Promise<boolean> {
  await filled(world, { ...headers, "cache-tag": "t" }, "page");
  return isStored(world);
}

const SCOPES: readonly Scope[] = [
  URL,
  { kind: "prefix", prefix: "//site.test/" },
  { kind: "host", host: "site.test" },
  { kind: "host", host: "*.test" },
  { kind: "tag", tag: "t" },
  { kind: "everything" },
];

test.each(SCOPES)("after a purge of %o, a hit is stored if it is newer by the margin", async (scope) => {
  const world = new ShardWorld().joined();
  pushPurge(world, scope);
  await world.pass(OTHER_CACHE_MARGIN_MILLIS + 2_000);
  expect(await stores(world, { ...HIT, age: "3" })).toBe(false);
  expect(await stores(world, { ...HIT, age: "2" })).toBe(true);
});

test.each([
  ["is older than the purge", HIT],
  ["has no age", { ...FRESH, "x-cache": "HIT" }],
  ["has an invalid age", { ...HIT, age: "-1" }],
  ["has two ages", { ...HIT, age: "1, 100" }],
  ["has a low age and an old date", { ...HIT, age: "1", date: "Wed, 31 Dec 2025 23:59:00 GMT" }],
])("a hit that %s is stored once the distrust has ended", async (_, headers) => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL);
  await world.pass(DISTRUST - 1);
  expect(await stores(world, headers)).toBe(false);
  await world.pass(1);
  expect(await stores(world, headers)).toBe(true);
});

test("the latest matching purge counts, and purges of other objects do not", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL);
  await world.pass(DISTRUST);
  pushPurge(world, { kind: "tag", tag: "t" }, "soft");
  expect(await stores(world, HIT)).toBe(false);
  await world.pass(DISTRUST);
  pushPurge(world, { kind: "tag", tag: "u" });
  expect(await stores(world, HIT)).toBe(true);
});

test("a new isolate neither shortens nor prolongs the distrust", async () => {
  const before = new ShardWorld().joined();
  pushPurge(before, URL);
  await before.pass(DISTRUST - 1);
  const world = new ShardWorld(undefined, undefined, before);
  expect(await stores(world, HIT)).toBe(false);
  await world.pass(1);
  expect(await stores(world, HIT)).toBe(true);
});

test.each([
  ["whose stored record has no time", undefined],
  ["whose clock is years ahead", epochMillis(Date.UTC(2040, 0, 1))],
])("a purge from a hub %s counts from its arrival", async (_, at) => {
  const world = new ShardWorld().joined();
  world.purge(URL);
  await world.pass(DISTRUST);
  const delta = world.hub.deltaSince({});
  world.purgeState.apply({ ...delta, records: delta.records.map((record) => ({ ...record, at })) });
  expect(await stores(world, HIT)).toBe(false);
  await world.pass(DISTRUST);
  expect(await stores(world, HIT)).toBe(true);
});

test("a hit is not stored while a purge that another one overtook is missing", async () => {
  const world = new ShardWorld().joined();
  await filled(world, MISS, "for a lease", "/b");
  const overtaken = world.purge(URL);
  world.purge({ kind: "tag", tag: "u" });
  world.purgeState.apply(world.hub.deltaSince(overtaken));
  await filled(world, HIT, "old");
  world.push();
  expect(await isStored(world)).toBe(false);
});

test("what the other cache fetched during a settle time is distrusted, unless it is new enough", async () => {
  const world = new ShardWorld().joined();
  pushPurge(world, URL, "hard", { settleSeconds: 120, minVersion: { notEtags: ['"v1"'] } });
  await world.pass(150_000);
  expect(await stores(world, HIT)).toBe(false);
  expect(await stores(world, { ...HIT, etag: '"v2"' })).toBe(true);
});

test.each([
  ["is newer by the margin", OTHER_CACHE_MARGIN_MILLIS + 2_000, "2"],
  ["comes after the distrust", DISTRUST, "100"],
])("a confirmation that %s ends a soft purge", async (_, pause, age) => {
  const world = new ShardWorld().joined();
  await filled(world, MISS, "unchanged");
  pushPurge(world, URL, "soft");
  await world.pass(pause);
  expect((await filled(world, { ...HIT, age }, "")).text).toBe("unchanged");
  expect(await isStored(world)).toBe(true);
});
