// `ttl.forceStaleIfError`: an expired response replaces an error despite `s-maxage` and `must-revalidate`, and only an error.

import { describe, expect, test } from "vitest";
import { CONFIG, ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { type Said, TwoTiers } from "../../fixtures/two-tiers.ts";
import { fetchWith } from "./steps.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const TTL = { staleIfErrorSeconds: 3_600, staleWhileRevalidateSeconds: 600, forceStaleIfError: true };
const DOWN = { status: 503, headers: {}, body: "down" };

/** An edge and both tiers have stored "old" so many seconds ago. The origin now responds with `next`. */
async function storedAgo(seconds: number, control: string, next: Said, ttl: object = {}, status = 200) {
  const headers = { "content-type": "text/html", "cache-control": control, "surrogate-key": "a" };
  let said: Said = { status, headers: { ...headers, etag: '"old"' }, body: "<body>old" };
  const cdn = new TwoTiers({ ttl: { ...TTL, ...ttl } }, () => said);
  const edge = cdn.newEdge();
  const visit = async (more = {}) =>
    (await cdn.get("/", { ...BROWSER, ...more }, "GET", { edge })).text.replace("<body>", "");
  for (const _ of [1, 2, 3, 4]) await visit();
  await cdn.pass(seconds * 1_000);
  said = { headers, body: "<body>new", ...next };
  return { cdn, visit };
}

describe.each(["s-maxage=60", "max-age=60, must-revalidate", "max-age=60, proxy-revalidate"])("with %s", (control) => {
  test.each([
    [3_659, {}, "old"],
    [3_661, {}, "down"],
    [70, { forceStaleIfError: false }, "down"],
    [70, { maxStaleSeconds: 5 }, "down"],
  ])("an outage after %i seconds under %j shows %j", async (seconds, ttl, text) => {
    const { visit } = await storedAgo(seconds, control, DOWN, ttl);
    expect(await visit()).toBe(text);
  });

  test.each([{}, { "cache-control": "max-stale" }])(
    "a healthy origin is contacted for a client with %j",
    async (headers) => {
      const { visit } = await storedAgo(70, control, {});
      expect(await visit(headers)).toBe("new");
    },
  );
});

test.each([
  ["s-maxage=60, no-cache", {}, "down"],
  ["s-maxage=60, private", {}, "down"],
  ["s-maxage=0", {}, "down"],
  ["max-age=0, must-revalidate", {}, "down"],
  ["max-age=0, must-revalidate", { pageSeconds: 60 }, "old"],
  ["max-age=0, must-revalidate", { pageSeconds: 60, pageStaleSeconds: 5 }, "old"],
  ["s-maxage=60, stale-while-revalidate=5", {}, "old"],
  ["s-maxage=60, stale-if-error=0", {}, "down"],
  ["max-age=60, must-revalidate, stale-if-error=9", {}, "down"],
  ["max-age=60, must-revalidate, stale-if-error=11", {}, "old"],
])("with %s under %j, an outage after 70 seconds shows %j", async (control, ttl, text) => {
  const { visit } = await storedAgo(70, control, DOWN, ttl);
  expect(await visit()).toBe(text);
});

test.each([
  ["soft", "s-maxage=60", DOWN, "old"],
  ["soft", "s-maxage=60", {}, "new"],
  ["soft", "s-maxage=60, stale-if-error=0", DOWN, "down"],
  ["hard", "s-maxage=60", DOWN, "down"],
] as const)(
  "after a %s purge of a page with %s, an origin that returns %j shows %j",
  async (severity, control, next, text) => {
    const { cdn, visit } = await storedAgo(30, control, next);
    cdn.purge({ kind: "tag", tag: "a" }, severity);
    expect(await visit()).toBe(text);
  },
);

test("a deleted page is not served stale", async () => {
  const { visit } = await storedAgo(70, "s-maxage=60", { status: 404, body: "gone" });
  expect(await visit()).toBe("gone");
});

test("a cached error is not served stale", async () => {
  const { visit } = await storedAgo(70, "s-maxage=60", DOWN, {}, 500);
  expect(await visit()).toBe("down");
});

test.each(["max-age=60", "s-maxage=60"])(
  "a shield gives its expired page with %s to no other region",
  async (control) => {
    const { cdn, visit } = await storedAgo(70, control, DOWN);
    cdn.moveToColdRegion();
    expect(await visit()).toBe("down");
  },
);

test.each([
  [9, "new"],
  [11, "old"],
])("an origin that takes %i seconds shows %j, and its response is stored", async (seconds, text) => {
  const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", ttl: TTL }] });
  const headers = { "cache-control": "s-maxage=60" };
  await textOf(await fetchWith(world, "/a", headers, "old"));
  await world.pass(70_000);
  const second = world.send("/a");
  const refresh = await world.only();
  await world.pass(seconds * 1_000);
  refresh.respond(200, headers, "new");
  await world.settle();
  expect([await textOf(await second), await textOf(await world.send("/a"))]).toEqual([text, "new"]);
});
