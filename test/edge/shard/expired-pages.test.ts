// `ttl.pageStaleSeconds`: an expired page is served while it is refreshed, by its shard and by its shield.

import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { type Said, TwoTiers } from "../../fixtures/two-tiers.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const HTML = { "content-type": "text/html" };
const TTL = { pageSeconds: 300, pageStaleSeconds: 3_600 };
const MINUTE = 60_000;

/** Both tiers have stored "old" so many minutes ago. The origin now responds with `next`. */
async function storedAgo(minutes: number, headers: Said["headers"] = HTML, ttl: object = TTL, next: Said = {}) {
  let said: Said = { headers, body: "<body>old" };
  const cdn = new TwoTiers({ ttl, clientCacheControl: "except-reload" }, () => said);
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  await cdn.pass(minutes * MINUTE);
  said = { headers, body: "<body>new", ...next };
  cdn.seen.length = 0;
  return cdn;
}

async function twoVisits(cdn: TwoTiers, headers = {}) {
  const pages = [await cdn.get("/", { ...BROWSER, ...headers }), await cdn.get("/", BROWSER)];
  return pages.map(({ text }) => text.replace("<body>", ""));
}

describe.each([
  ["its own region", () => undefined],
  ["a region that lacks it", (cdn: TwoTiers) => cdn.moveToColdRegion()],
])("in %s", (_, move) => {
  async function visited(...setting: Parameters<typeof storedAgo>) {
    const cdn = await storedAgo(...setting);
    move(cdn);
    return cdn;
  }

  test.each([[HTML], [{ ...HTML, "cache-control": "public, max-age=0, must-revalidate" }]])(
    "an expired page with %j is served once more, and refreshed by one request",
    async (headers) => {
      const cdn = await visited(64, headers);
      expect(await twoVisits(cdn)).toEqual(["old", "new"]);
      expect(cdn.seen).toHaveLength(1);
    },
  );

  test("that page keeps its age", async () => {
    const cdn = await visited(40);
    const { response, cache } = await cdn.get("/", BROWSER);
    expect(cdn.shard.now - (response.meta.bornAt ?? 0)).toBe(40 * MINUTE);
    expect(cache).toContain("ttl=-2100");
  });

  test.each([
    ["a page after its window", 66, HTML, TTL],
    ["a page under a longest time for stale responses", 7, HTML, { ...TTL, maxStaleSeconds: 60 }],
    ["a page without the setting", 6, HTML, { pageSeconds: 300 }],
    ["a page with the origin's lifetime", 6, { ...HTML, "cache-control": "max-age=300" }, TTL],
    ["JSON", 6, { "content-type": "application/json" }, { ...TTL, defaultSeconds: 300 }],
  ])("%s is not served stale", async (_, minutes, headers, ttl) => {
    expect(await twoVisits(await visited(minutes, headers, ttl))).toEqual(["new", "new"]);
  });

  test("a hard reload gets the new page", async () => {
    expect(await twoVisits(await visited(6), { "cache-control": "no-cache" })).toEqual(["new", "new"]);
  });

  test.each([
    ["breaks off", { rest: () => Promise.reject(new Error("reset")) }],
    ["stalls", { rest: () => new Promise<never>(() => undefined) }],
    ["is empty", { body: "" }],
    ["is empty and has no type", { body: "", headers: {} }],
    [
      "ends within its compressed bytes",
      { body: gzipSync("<body>new").subarray(0, 14), headers: { ...HTML, "content-encoding": "gzip" } },
    ],
    ["has only a message", { body: "No database" }],
  ])("a refresh that %s leaves the page in place, and costs one request", async (_, next) => {
    const cdn = await storedAgo(6, HTML, TTL, next);
    await cdn.get("/", BROWSER);
    await cdn.pass(2 * MINUTE);
    expect(cdn.seen).toHaveLength(1);
    move(cdn);
    expect(await twoVisits(cdn)).toEqual(["old", "old"]);
  });

  test("a refresh that takes half a minute renews the page", async () => {
    const end = Promise.withResolvers<undefined>();
    const cdn = await visited(6, HTML, TTL, { rest: () => end.promise });
    await cdn.get("/", BROWSER);
    await cdn.pass(30_000);
    end.resolve(undefined);
    await cdn.pass(1_000);
    expect([await twoVisits(cdn), cdn.seen.length]).toEqual([["new", "new"], 1]);
  });

  test.each([
    [9, 300, { body: "" }, "old"],
    [10, 300, { body: "" }, ""],
    [10, 300, { body: "", headers: {} }, ""],
    [10, 300, { body: "No notice" }, "No notice"],
    [6, 0, { body: "" }, ""],
    [30, 1_800, { body: "" }, "old"],
  ])(
    "after %i minutes with staleIfErrorSeconds %i, a refresh with %j leaves %j",
    async (minutes, staleIfErrorSeconds, next, text) => {
      expect(await twoVisits(await visited(minutes, HTML, { ...TTL, staleIfErrorSeconds }, next))).toEqual([
        "old",
        text,
      ]);
    },
  );

  test("a refresh that breaks off leaves the page in place beyond staleIfErrorSeconds", async () => {
    const cdn = await visited(30, HTML, TTL, { rest: () => Promise.reject(new Error("reset")) });
    expect(await twoVisits(cdn)).toEqual(["old", "old"]);
  });

  test("a page that has become empty is sent so once the old one is purged", async () => {
    const cdn = await visited(6, HTML, TTL, { body: "" });
    cdn.purge({ kind: "everything" });
    expect(await cdn.get("/", BROWSER)).toMatchObject({ status: 200, text: "" });
  });

  test("a hard purge ends the window", async () => {
    const cdn = await visited(6);
    cdn.purge({ kind: "everything" });
    expect(await twoVisits(cdn)).toEqual(["new", "new"]);
  });

  test.each([
    ["private", { headers: { ...HTML, "cache-control": "private" } }],
    ["deleted", { status: 404 }],
    ["a form", { body: 'new<input type="hidden" name="csrf" value="1">' }],
  ])("a page that has become %s is served only once more", async (_, next) => {
    const [first, second] = await twoVisits(await visited(6, HTML, TTL, next));
    expect([first, second?.slice(0, 3)]).toEqual(["old", "new"]);
  });
});

test.each([1, 6])("a shield never passes on a page of %i minutes that a soft purge has made stale", async (minutes) => {
  const cdn = await storedAgo(minutes);
  cdn.moveToColdRegion();
  cdn.purge({ kind: "everything" }, "soft");
  expect(await twoVisits(cdn)).toEqual(["new", "new"]);
});

test("a shield still uses no other window", async () => {
  const cdn = await storedAgo(6, HTML, { pageSeconds: 300, staleWhileRevalidateSeconds: 3_600 });
  cdn.moveToColdRegion();
  expect(await twoVisits(cdn)).toEqual(["new", "new"]);
});
